import { encode } from 'uqr';

/** Renders a QR code with two of its rows in each row of text, to be drawn dark on light. @returns no rows if it is wider than `columns` */
export function qrRows(text: string, columns: number): readonly string[] {
  const { data, size } = encode(text, { border: 2 });
  const rows: string[] = [];
  for (let row = 0; row < size && size <= columns; row += 2) {
    const cells = (data[row] ?? []).map((top, at) => ' ▄▀█'[2 * Number(top) + Number(data[row + 1]?.[at] ?? false)]);
    rows.push(cells.join(''));
  }
  return rows;
}

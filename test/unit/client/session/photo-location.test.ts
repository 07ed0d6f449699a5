import { withoutLocation } from '../../../../src/client/session/photo-location';

/** Removes the location from a file. The file and the result are strings with one character per byte. */
async function cleaned(text: string): Promise<string | undefined> {
  const bytes = Buffer.from(text, 'latin1');
  const file = await withoutLocation({ bytes: bytes.length, read: async (at, size) => bytes.subarray(at, at + size) });
  expect(bytes.toString('latin1')).toBe(text);
  return file && Buffer.from(await file.read(0, file.bytes)).toString('latin1');
}

/** An Exif block: the main directory with an orientation, and the GPS directory with an inline and an external value. */
function exif(order: 'II' | 'MM'): readonly [main: string, gps: string] {
  const pack = (fields: string) =>
    fields.replace(/(\w+) ?/g, (_, hex) => {
      const bytes = Buffer.from(hex, 'hex');
      return (order === 'II' ? bytes.reverse() : bytes).toString('latin1');
    });
  return [
    order + pack('002a 00000008 0002 0112 0003 00000001 0006 0000 8825 0004 00000001 00000026 00000000'),
    `${pack('0002 0001 0002 00000002 4e 000000 0002 0005 00000001 00000044 00000000')}LATITUDE`,
  ];
}

const JPEG = '\xff\xd8\xff\xe1..Exif\0\0';

test.each([
  ['JPEG', JPEG],
  ['WebP', 'RIFF\n\x80..WEBPEXIF....'],
  ['HEIC', '\0\0\0\x18ftypheic'],
  ['TIFF', ''],
])('removing the location from a %s photo clears its Exif GPS data, and changes nothing else', async (_, start) => {
  const first = exif('II');
  const second = exif('MM');
  const zeros = '\0'.repeat(first[1].length);
  const clean = `${start}${first[0]}${zeros}pixels${second[0]}${zeros}pixels`;
  expect(await cleaned(`${start}${first.join('')}pixels${second.join('')}pixels`)).toBe(clean);
  expect(await cleaned(clean)).toBeUndefined();
});

test.each([
  ' exif:GPSLatitude="48,51.5N"',
  " drone-dji:GpsLongitude='2.29'",
  '<exif:GPSLongitude>2,17.6E</exif:GPSLongitude>',
  '<photoshop:City>Paris</photoshop:City>',
  '+48.8584+002.2945/',
])('the location metadata %s is overwritten with spaces', async (place) => {
  const around = (text: string) => `${JPEG} tiff:Orientation="6"${text}<dc:title>Garden</dc:title>`;
  expect(await cleaned(around(place))).toBe(around(' '.repeat(place.length)));
});

test('metadata is removed from a PNG as whole chunks, so that its checksums stay valid', async () => {
  const png = (...chunks: string[]) =>
    `\x89PNG\r\n\x1a\n${chunks.map((chunk) => `\0\0\0${String.fromCharCode(chunk.length - 4)}${chunk}CRC.`).join('')}`;
  const kept = ['iTXtXML:com.adobe.xmp\0\0\0\0\0Screenshot', 'IDAT+48.8584+002.2945/', 'IEND'];
  const dropped = [`eXIf${exif('MM').join('')}`, 'zTXtRaw profile type exif\0', 'iTXtXML:com.adobe.xmp\0\x01\0'];
  expect(await cleaned(png('IHDR', ...dropped, ...kept))).toBe(png('IHDR', ...kept));
  expect(await cleaned(png(...kept))).toBeUndefined();
});

test('location removal leaves other file types unchanged, and keeps the length of a truncated photo', async () => {
  const photo = JPEG + exif('II').join('');
  expect(await cleaned(`PK${photo}`)).toBeUndefined();
  for (let length = 0; length < photo.length; length += 1)
    expect((await cleaned(photo.slice(0, length)))?.length ?? length).toBe(length);
});

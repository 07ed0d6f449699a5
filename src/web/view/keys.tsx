/** The help on keyboard shortcuts and message formatting. */

export const CONTROL = /Mac|iPhone|iPad/.test(navigator.userAgent) ? '⌘' : 'Ctrl';

const KEYS = [
  [`${CONTROL} K`, 'Go to a room, a person or a setting'],
  ['Alt ↑, Alt ↓', 'The room before, the next room'],
  ['Enter, Shift Enter', 'Send; begin a new line'],
  ['↑', 'In the empty input: edit your last message'],
  ['Tab', 'Complete a nick'],
  ['Shift Tab', 'Go to the messages'],
  ['↑, ↓, Enter', 'There: choose one, and open its menu'],
  ['PgUp, PgDn', 'Scroll'],
  ['Esc', 'Close, cancel, or go back to the input'],
];
const MARKS = [
  ['**bold** *italic* `code`', 'Emphasis'],
  ['```js', 'A block of code, with colours'],
  ['> quotation, - list', 'At the start of a line'],
  ['@nick @here #room :tada:', 'These are completed as you type'],
  ['/help', 'Commands, for those who like them'],
];

export function Keys() {
  const rows = (all: string[][], Name: 'kbd' | 'code') =>
    all.map(([typed = '', does]) => (
      <div key={typed}>
        <dt>
          {typed.split(', ').map((one) => (
            <Name key={one}>{one}</Name>
          ))}
        </dt>
        <dd>{does}</dd>
      </div>
    ));
  return (
    <dl tabIndex={0}>
      {rows(KEYS, 'kbd')}
      {rows(MARKS, 'code')}
    </dl>
  );
}

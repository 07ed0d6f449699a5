import { splitAtRooms } from '../../../src/client/text/links';
import { toggleEmphasis, withAddresses } from '../../../src/web/core/formatting';

test.each([
  ['**', 'a |word |b', 'a |**word** |b'],
  ['**', 'a |**word**| b', 'a |word| b'],
  ['**', 'a **|word|** b', 'a |word| b'],
  ['*', '|**word**|', '|***word***|'],
  ['*', '|***word***|', '|**word**|'],
  ['*', 'un|happy|', '|*unhappy*|'],
  ['**', '|- one\n\n  two|', '|- **one**\n\n  **two**|'],
  ['**', 'wo|rd', '**wo|rd**'],
  ['**', 'a |', 'a **|**'],
  ['**', 'a **|**', 'a |'],
  ['*', 'a **|**', 'a ***|***'],
  ['*', '**two words|**', '**two *words|***'],
  ['**', '**two words |**', '**two words** |'],
  ['*', '***both|***', '***both*|**'],
  ['**', '***both*|**', '***both***|'],
])(
  'a formatting shortcut adds or removes its Markdown marker (marker: %s, before: %j, after: %j; | marks the cursor or selection)',
  (mark, before, after) => {
    const [head = '', selected = '', tail] = before.split('|');
    const draft = before.replaceAll('|', '');
    const end = head.length + (tail === undefined ? 0 : selected.length);
    const { from, to, text, cursor } = toggleEmphasis(draft, head.length, end, mark);
    const marked = cursor === undefined ? `|${text}|` : `${text.slice(0, cursor)}|${text.slice(cursor)}`;
    expect(draft.slice(0, from) + marked + draft.slice(to)).toBe(after);
  },
);

test("pasted rich text becomes a Markdown link at the right place, even if the link's label occurs twice", () => {
  expect(withAddresses('not here,\nbut here.', [['not here,'], ['but '], ['here', 'https://a.org/(1)']])).toBe(
    'not here,\nbut [here](https://a.org/%281%29).',
  );
});

test.each([
  ['https://a.org', 'https://a.org/'],
  ['ann@a.org', 'mailto:ann@a.org'],
  ['run', 'javascript:run()'],
])('a pasted link with the label %s and the address %s stays plain text', (label, address) => {
  expect(withAddresses(label, [[label, address]])).toBe(label);
});

test('a room name ends before punctuation, and does not start inside a word or a path', () => {
  const parts = splitAtRooms('#v1.2. (#büro-2) C#x /#y &#39;');
  expect(parts.filter((_, at) => at % 2 === 1)).toEqual(['v1.2', 'büro-2']);
});

import fc from 'fast-check';
import { messageOf } from '../../../../src/cli/chat/message-text';
import { asCodeBlock, isInCodeBlock } from '../../../../src/client/text/code';
import { withEmoji } from '../../../../src/client/text/emoji';
import { linksIn } from '../../../../src/client/text/links';
import { type Block, blocksOf, copiedOf, plainOf, type Span } from '../../../../src/client/text/markdown';

const spanText = ({ text, bold, italic, strike, code, href }: Span) => {
  const how = [bold && 'b', italic && 'i', strike && 's', code && 'c', href].filter(Boolean).join();
  return how === '' ? text : `<${how}:${text}>`;
};
function drawn(blocks: readonly Block[]): string {
  const one = (block: Block) => {
    if (block.type === 'text') return block.spans.map(spanText).join('');
    if (block.type === 'code') return `<code:${block.text}>`;
    return `<${block.type === 'item' ? block.mark : 'quote'}:${drawn(block.blocks)}>`;
  };
  return blocks.map((block) => (block.isSpaced ? '\n' : '') + one(block)).join('\n');
}

test.each([
  ['**bold**, *italic*, _italic_ and `a *b*`', '<b:bold>, <i:italic>, <i:italic> and <c:a *b*>'],
  ['~~Monday~~ and ~~https://a.example/~me~~', '<s:Monday> and <s:https://a.example/~me>'],
  ['***both*** (*here*)', '<b,i:both> (<i:here>)'],
  ['[the plan](https://example.org/a_b_c)', '<https://example.org/a_b_c:the plan>'],
  ['> you said\nand I answer', '<quote:you said>\nand I answer'],
  ['- a\n  - b\n2. c\nso much', '<-:a\n<-:b>>\n<2.:c>\nso much'],
  ['one\n\n- two', 'one\n\n<-:two>'],
  ['see\n```js\n\tif (a)  *b*\n\n```\nok', 'see\n<code:\tif (a)  *b*\n>\nok'],
  ['as in Slack: ```a = 1\nb = 2``` ok', 'as in Slack:\n<code:a = 1\nb = 2>\nok'],
  ['```rm -rf build && make', '<code:rm -rf build && make>'],
  ['```SELECT\n* from x```', '<code:SELECT\n* from x>'],
  [
    '[](https://a.example) [a](https://b.example "b")',
    '<https://a.example:https://a.example> <https://b.example:b: a>',
  ],
  ['**https://a.example**', '<b:https://a.example>'],
  ['```\nno end', '<code:no end>'],
  ['\\*not italic\\*', '*not italic*'],
])('%j is parsed as Markdown', (text, expected) => expect(drawn(blocksOf(text))).toBe(expected));

test.each([
  '__init__ and snake_case_name',
  '2*3*4 and src/*/test/*.ts',
  '¯\\_(ツ)_/¯ in \\\\host\\share\\.git',
  'from ~5 to ~10, a~~b~~c',
  '~~^~~ and ~~~~x~~~~',
  'www.a.example/?q=_a_',
  '>= 5 is wrong',
  `${'> '.repeat(20)}too deep`,
  'a.c:3: error\n  ~~~~~^~~~\nnote `',
  'https://a.example/?q=*a*&b#_c_',
  'C:\\dir\\*.txt and /** a */ b /** c */',
  '# no heading\n---\n<b>no HTML</b> &amp;',
  '[run](javascript:void) and [file](file:///etc)',
  '  indented `\n\tat frame (a.js:1) \\\n    next',
])('the text %j is not mistaken for Markdown, and is shown unchanged', (text) =>
  expect(drawn(blocksOf(text))).toBe(text),
);

test('no word is lost, however Markdown syntax is mixed and nested', () => {
  const marks = ['*', '**', '_', '`', '> ', '>', '- ', '1. ', '\n', '\n\n', ' ', '\t', '[', ']', '\\', 'word'];
  fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.constantFrom(...marks), fc.constantFrom(1, 1, 1, 2, 20)), { maxLength: 30 }),
      (parts) => {
        const text = parts.map(([mark, times]) => mark.repeat(times)).join('');
        // What follows a fence on its line names a language.
        fc.pre(!text.includes('```'));
        expect(drawn(blocksOf(text)).split('word').length).toBe(text.split('word').length);
      },
    ),
  );
});

test.each(['>', '> ', '*', '- '])('64 KB of the repeated Markdown marker %j are shown as plain text', (mark) => {
  const text = `${mark.repeat(65_000 / mark.length)}end`;
  expect(drawn(blocksOf(text))).toBe(text);
});

test('a code block preserves any content exactly', () => {
  const code = fc.string({ unit: fc.constantFrom('`', '```', '\n', '\t', ' ', 'a', '*', '>', '~~~', ':tada:') });
  fc.assert(fc.property(code, (text) => expect(copiedOf(asCodeBlock(text))).toBe(text)));
  expect(withEmoji(':tada: `:tada:`\n```\n:tada:\n```')).toBe('🎉 `:tada:`\n```\n:tada:\n```');
});

test('a draft is in a block of code until its fence is closed', () => {
  const drafts = ['```', 'see ```js\na', '```\na\n```', '`a`', '```a```', '````\n```', 'put ``` around'];
  expect(drafts.map(isInCodeBlock)).toEqual([true, true, false, false, false, true, false]);
});

test('program output is posted without escape sequences, and only its end if it is too long', () => {
  expect(messageOf('\u001b[31merror\u001b[0m\r\n10%\r100%\n\tat x\n', true, 100)).toBe('```\nerror\n100%\n\tat x\n```');
  const long = messageOf(Array.from({ length: 999 }, (_, at) => `é ${at}`).join('\n'), true, 64);
  expect(long).toBe('[the start was left out]\n```\né 995\né 996\né 997\né 998\n```');
});

test.each([
  ['**bold**, `code` and [a plan](https://example.org)', 'bold, code and a plan'],
  ['> quoted\n\n1. one\n2. two\n```js\nlet a\n```', 'quoted 1. one 2. two let a'],
  ['2*3*4 and snake_case_name', '2*3*4 and snake_case_name'],
])('an excerpt has the text without Markdown syntax: %j', (text, expected) => {
  expect(plainOf(text)).toBe(expected);
});

test.each([
  ['see (www.example.org/a?b=c@d).', ['https://www.example.org/a?b=c@d']],
  ['WWW.example.org:8080, 见www.example.cn吧', ['https://WWW.example.org:8080', 'https://www.example.cn']],
  [
    "<ann.o'neil+x@mail.example.org>, to:bob@example.org.",
    ["mailto:ann.o'neil+x@mail.example.org", 'mailto:bob@example.org'],
  ],
  ['https://ann@www.example.org mailto:ann@example.org', ['https://ann@www.example.org', 'mailto:ann@example.org']],
  ['git@github.com:a/b.git ssh://git@a.example redis://a:b@c.example @ann@social.example', []],
  ['zod@4.1.0 logo@2x.png root@host /srv/www.example.org www.conf awww.so.cute', []],
])('the Markdown parser finds the links in %j', (text, links) => expect(linksIn(text)).toEqual(links));

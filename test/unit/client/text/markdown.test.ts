import fc from 'fast-check';
import { findMentions } from '../../../../src/chat/values/mentions';
import { messageOf } from '../../../../src/cli/chat/message-text';
import { asCodeBlock, isInCodeBlock } from '../../../../src/client/text/code';
import { withEmoji } from '../../../../src/client/text/emoji';
import { hostOf, linksIn } from '../../../../src/client/text/links';
import { type Block, blocksOf, copiedOf, linksOf, plainOf, type Span } from '../../../../src/client/text/markdown';

const spanText = ({ text, bold, italic, strike, code, href }: Span) => {
  const how = [bold && 'b', italic && 'i', strike && 's', code && 'c', href].filter(Boolean).join();
  return how === '' ? text : `<${how}:${text}>`;
};
function drawn(blocks: readonly Block[]): string {
  const one = (block: Block) => {
    const textOf = (spans: readonly Span[]) => spans.map(spanText).join('');
    if (block.type === 'text')
      return block.heading ? `<h${block.heading}:${textOf(block.spans)}>` : textOf(block.spans);
    if (block.type === 'table') return `<table:${block.rows.map((row) => row.map(textOf).join()).join(';')}>`;
    if (block.type === 'code') return `<code:${block.text}>`;
    if (block.type === 'item' && block.isDone !== undefined) return `<done=${block.isDone}:${drawn(block.blocks)}>`;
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
  ['*Really?* _(maybe)_, *`this`*: **"so"** **-5%**', '<i:Really?> <i:(maybe)>, <i,c:this>: <b:"so"> <b:-5%>'],
  ['**_a_** _**b**_ *c **d** e* [**f**] x=**g**', '<b,i:a> <b,i:b> <i:c ><b,i:d><i: e> [<b:f>] x=<b:g>'],
  ['这是**重要**的, 🔥*hot*', '这是<b:重要>的, 🔥<i:hot>'],
  ['`rm -rf` is *not* safe, and _nor_ is this', '<c:rm -rf> is <i:not> safe, and <i:nor> is this'],
  ['use --force **only** _once_', 'use --force <b:only> _once_'],
  [
    '# Outage\n\n## What *happened*\nsee\n#ops\n### 2. Cause',
    '<h1:Outage>\n\n<h2:What <i:happened>>\nsee\n#ops\n<h3:2. Cause>',
  ],
  ['## Fix\n- it\n```\n# ls\n+ a\n```', '<h2:Fix>\n<-:it>\n<code:# ls\n+ a>'],
  ['so:\n| a | b |\n|---|--:|\n| `c\\|d` | |\n| 1 | 2 | 3 |', 'so:\n<table:a,b;<c:c|d>,>\n| 1 | 2 | 3 |'],
  ['- [ ] a\n- [x] **b**\n- [y] c\n- `[x] d`', '<done=false:a>\n<done=true:<b:b>>\n<-:[y] c>\n<-:<c:[x] d>>'],
])('the Markdown text %j is parsed into the expected blocks and styles', (text, expected) =>
  expect(drawn(blocksOf(text))).toBe(expected),
);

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
  "find . -name '*.js' -o -name '*.ts'",
  'find . -name \\*.js -o -name \\*foo\\*',
  'SELECT count(*), max(*) FROM t',
  'add "*.c" "*.h" "*foo*" \'**.js\' \'**.ts\'',
  'scp *.conf backup*',
  'rm *tmp*',
  'cd /srv && rm *tmp*',
  'kubectl get pods | grep *api*',
  'for f in *log*; do gzip $f; done',
  'scp *log* host:/tmp',
  'tar czf a.tgz *log*',
  'tar -cf a.tar *log*',
  'def f(*args, **kwargs): return g(*args, **kwargs)',
  'void (*fn)(int*), a[i]**2 + b[i]**2',
  'int *a;\nint b*;',
  '#ifndef _STDIO_H_\n_type_ = 1\n*gz*) exit',
  '### Defaults\nPORT=1',
  'x=`date` "`id`"',
  "no rule for `all' or `-x'",
  '* * * * * /bin/true',
  '/*\n * Why\n */',
  '- old\n+ new',
  'steps:\n  - run: make',
  '>>> 1 + 1',
  '# Install it\nmake',
  '# Install it\n\nmake',
  '## main...origin/main',
  '## Ports\n\nPort 1\n# The old one\nPort 2',
  '## This file is generated\n## Do not edit',
  '#!/bin/sh\n\n## Build\nmake',
  `${'a'.repeat(101)}|b\n-|-`,
  'ps | grep a\nls | wc',
  ' id | name\n----+-----\n  1 | ann',
  '# no heading\n---\n<b>no HTML</b> &amp;',
  '[run](javascript:void) and [file](file:///etc)',
  '  indented `\n\tat frame (a.js:1) \\\n    next',
])('the text %j is not mistaken for Markdown, and is shown unchanged', (text) =>
  expect(drawn(blocksOf(text))).toBe(text),
);

test('no word is lost, however Markdown syntax is mixed and nested', async () => {
  const marks = ['*', '**', '_', '`', '> ', '>', '- ', '1. ', '\n', '\n\n', ' ', '\t', '[', ']', '\\', 'word'];
  marks.push('|', '\n-|-\n', '\n## A', '- [x] ');
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.constantFrom(...marks), fc.constantFrom(1, 1, 1, 2, 20)), { maxLength: 30 }),
      (parts) => {
        const text = parts.map(([mark, times]) => mark.repeat(times)).join('');
        // Skips code fences, because the word after a fence names a language and is not shown.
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

test('a code block preserves any content exactly', async () => {
  const code = fc.string({ unit: fc.constantFrom('`', '```', '\n', '\t', ' ', 'a', '*', '>', '~~~', ':tada:') });
  await fc.assert(fc.property(code, (text) => expect(copiedOf(asCodeBlock(text))).toBe(text)));
  expect(withEmoji(':tada: `:tada:`\n```\n:tada:\n```')).toBe('🎉 `:tada:`\n```\n:tada:\n```');
});

test('a draft counts as being inside a code block until the closing fence is typed', () => {
  const drafts = ['```', 'see ```js\na', '```\na\n```', '`a`', '```a```', '````\n```', 'put ``` around'];
  expect(drafts.map(isInCodeBlock)).toEqual([true, true, false, false, false, true, false]);
});

test('program output is posted without escape sequences, and is cut to its last part if it is too long', () => {
  expect(messageOf('\u001b[31merror\u001b[0m\r\n10%\r100%\n\tat x\n', true, 100)).toBe('```\nerror\n100%\n\tat x\n```');
  const long = messageOf(Array.from({ length: 999 }, (_, at) => `é ${at}`).join('\n'), true, 64);
  expect(long).toBe('[the start was left out]\n```\né 995\né 996\né 997\né 998\n```');
});

test.each([
  ['**bold**, `code` and [a plan](https://example.org)', 'bold, code and a plan'],
  ['> quoted\n\n1. one\n2. two\n```js\nlet a\n```', 'quoted 1. one 2. two let a'],
  ['## Plan\na|b\n-|-\n1|**2**\n- [x] done', 'Plan a | b; 1 | 2 - [x] done'],
  ['2*3*4 and snake_case_name', '2*3*4 and snake_case_name'],
])('the plain-text excerpt of the message %j has no Markdown syntax', (text, expected) => {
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

test('mentions are found in headings, tables and tasks', () => {
  const text = '## For @ann\n|who|what|\n|-|-|\n|*@ann*|x|\n- [ ] @ann';
  const blocks = blocksOf(text, findMentions(text, () => 7).mentions);
  expect(drawn(blocks)).toBe('<h2:For @ann>\n<table:who,what;<i:@ann>,x>\n<done=false:@ann>');
  expect(JSON.stringify(blocks).match(/"mention":7/g)).toHaveLength(3);
});

test.each([
  ['https://ci.example.org:8443/a?b', 'ci.example.org:8443'],
  ['https://bank.example@evil.example/', 'evil.example'],
  ['https://\u0430pple.com/', 'xn--pple-43d.com'],
  ['https://bank.example\\@evil.example/', undefined],
  ['mailto:ann@example.org', undefined],
])(
  'a link is labelled with the host that it really leads to, and with no host if that is ambiguous or absent (link: %s, host: %s)',
  (link, host) => expect(hostOf(link)).toBe(host),
);

test("`label (URL)` becomes a labelled link in a bot's message, but not in a person's message or in code", () => {
  const text = 'build (https://a.example/x_(y)) `b (https://b.example)`';
  expect(drawn(blocksOf(text))).toBe('build<https://a.example/x_(y):> <c:b (https://b.example)>');
  expect(drawn(blocksOf(text, [], [], true))).toBe('build (https://a.example/x_(y)) <c:b (https://b.example)>');
});

test('a link can be opened only if its host is shown to the user', () => {
  const text = '[https://a.example](https://b.example),[c **d**](https://c.example) e (https://e.example)@f.example';
  expect(linksOf(text, false)).toEqual(['https://b.example', 'https://c.example', 'https://e.example']);
});

describe('a UTC time in a message', () => {
  /** Simulates a time zone, because a test cannot change that of its process. */
  function readIn(eastMinutes: number, read: () => string): string {
    const shifted = (date: Date) => new Date(date.getTime() + eastMinutes * 60_000);
    jest.spyOn(Date.prototype, 'getTimezoneOffset').mockReturnValue(-eastMinutes);
    for (const part of ['FullYear', 'Month', 'Date', 'Hours', 'Minutes'] as const)
      jest.spyOn(Date.prototype, `get${part}`).mockImplementation(function (this: Date) {
        return shifted(this)[`getUTC${part}`]();
      });
    return read();
  }
  afterEach(() => jest.restoreAllMocks());

  test.each([
    [0, 'since 2027-01-15 08:00 UTC.', 'since 2027-01-15 08:00 UTC.'],
    [330, '- **2027-01-15 08:00:07 UTC**', '<-:<b:2027-01-15 13:30:07 UTC+5:30>>'],
    [-600, 'a|b\n-|-\nc|2027-01-15 08:00 UTC', '<table:a,b;c,2027-01-14 22:00 UTC-10>'],
    [
      60,
      '`2027-01-15 08:00 UTC`\n```\n2027-01-15 08:00 UTC\n```',
      '<c:2027-01-15 08:00 UTC>\n<code:2027-01-15 08:00 UTC>',
    ],
    [60, '2027-01-15 08:00 UTC+2, 2027-13-45 08:00 UTC', '2027-01-15 08:00 UTC+2, 2027-13-45 08:00 UTC'],
  ])('from a bot is converted for a reader %i minutes east of UTC, except in code: %j', (east, text, expected) => {
    expect(readIn(east, () => drawn(blocksOf(text)))).toBe(expected);
  });

  test("is not converted in a person's message, or in the text of a notification", () => {
    const text = '2027-01-15 08:00 UTC';
    expect(readIn(60, () => `${drawn(blocksOf(text, [], [], true))}, ${plainOf(text)}`)).toBe(`${text}, ${text}`);
  });
});

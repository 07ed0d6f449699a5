import assert from 'node:assert/strict';
import fc from 'fast-check';
import { graphemes } from '../../../src/terminal/state/cells';
import { draftOf, MAX_DRAFT_UNITS, textOf } from '../../../src/terminal/state/draft';
import {
  type Edited,
  type Editor,
  EMPTY_EDITOR,
  edit,
  enterLine,
  paste,
  replaceDraft,
} from '../../../src/terminal/state/editor';
import type { Key } from '../../../src/terminal/state/keys';

/** The row width in cells, enough for most lines in these tests. */
const WIDTH = 40;

/** An editor with this text, in which `|` marks the cursor. */
function line(text: string): Editor {
  const [before = '', after = ''] = text.split('|');
  return { ...EMPTY_EDITOR, before: graphemes(before), after: graphemes(after) };
}

function shown(editor: Editor): string {
  return `${editor.before.join('')}|${editor.after.join('')}`;
}

/** Presses keys by name, such as `C-a`, `M-b` or `left`. A name that is a single character types that character. */
function pressed(editor: Editor, ...names: readonly string[]): Editor {
  return pressing({ editor, cut: '' }, ...names).editor;
}

function pressing(start: Edited, ...names: readonly string[]): Edited {
  return names.reduce((now, name) => edit(now.editor, now.cut, keyOf(name), WIDTH) ?? now, start);
}

function keyOf(name: string): Key {
  const [, ctrl, meta, bare = ''] = /^(C-)?(M-)?(.+)$/s.exec(name) ?? [];
  const isTyped = !ctrl && !meta && graphemes(bare).length === 1;
  return isTyped ? { sequence: bare } : { name: bare, ctrl: !!ctrl, meta: !!meta, sequence: '\u001b' };
}

describe('the line editor', () => {
  test.each([
    ['ab|cd', 'x', 'abx|cd'],
    ['ab|cd', 'left', 'a|bcd'],
    ['ab|cd', 'right', 'abc|d'],
    ['|ab', 'left', '|ab'],
    ['ab|', 'right', 'ab|'],
    ['ab|cd', 'home', '|abcd'],
    ['ab|cd', 'end', 'abcd|'],
    ['ab|cd', 'C-a', '|abcd'],
    ['ab|cd', 'C-e', 'abcd|'],
    ['ab|cd', 'C-b', 'a|bcd'],
    ['ab|cd', 'C-f', 'abc|d'],
    ['ab|cd', 'backspace', 'a|cd'],
    ['|cd', 'backspace', '|cd'],
    ['ab|cd', 'delete', 'ab|d'],
    ['ab|', 'delete', 'ab|'],
    ['ab|cd', 'C-d', 'ab|d'],
    ['ab|cd', 'C-h', 'a|cd'],
    ['one two| three', 'M-b', 'one |two three'],
    ['one two | three', 'C-left', 'one |two  three'],
    ['|one two', 'M-u', 'ONE| two'],
    ['|straße', 'M-u', 'STRASSE|'],
    ['ab\nc|d\nef', 'C-a', 'ab\n|cd\nef'],
    ['ab\nc|d\nef', 'end', 'ab\ncd|\nef'],
    ['ab\nc|d\nef', 'C-home', '|ab\ncd\nef'],
    ['ab\nc|d\nef', 'C-end', 'ab\ncd\nef|'],
    ['ab\nc|d\nef', 'C-k', 'ab\nc|\nef'],
    ['ab\ncd|\nef', 'C-k', 'ab\ncd|ef'],
    ['ab\nc|d\nef', 'C-u', 'ab\n|d\nef'],
    ['ab\n|cd', 'C-u', 'ab|cd'],
    ['ab|cd', 'M-return', 'ab\n|cd'],
    ['ab\nc|d', 'up', 'a|b\ncd'],
    ['a|b\ncd', 'down', 'ab\nc|d'],
    ['one| two three', 'M-f', 'one two| three'],
    ['one| two three', 'C-right', 'one two| three'],
    ['ab|cd', 'C-k', 'ab|'],
    ['ab|cd', 'C-u', '|cd'],
    ['one two|!', 'C-w', 'one |!'],
    ['one two|!', 'M-backspace', 'one |!'],
    ['one| two!', 'M-d', 'one|!'],
    ['a👨‍👩‍👧|b', 'backspace', 'a|b'],
    ['a|👨‍👩‍👧b', 'right', 'a👨‍👩‍👧|b'],
    ['a|🇩🇪b', 'delete', 'a|b'],
    ['x̂|', 'backspace', '|'],
    ['größe 漢字|', 'M-b', 'größe |漢字'],
    ['a_1 snake_case|', 'M-b', 'a_1 |snake_case'],
    ['नमस्ते हिन्दी|', 'M-b', 'नमस्ते |हिन्दी'],
  ])('edits the text "%s" (| is the cursor) with the key %s, which gives "%s"', (before, key, after) => {
    expect(shown(pressed(line(before), key))).toBe(after);
  });

  test.each(['C-q', 'M-x', 'f5', 'insert', 'C-t', 'M-l', 'M-c', 'M-y'])('does not handle the key %s', (name) => {
    expect(edit(EMPTY_EDITOR, '', keyOf(name), WIDTH)).toBeUndefined();
  });

  test.each(['\u001b[31m', '\u0007', '\u009b', '\u007f', ''])('inserts no text for the key %j', (sequence) => {
    expect(edit(EMPTY_EDITOR, '', { sequence }, WIDTH)).toBeUndefined();
  });
});

test.each([
  ['Ctrl-_', { sequence: '\u001f' }, '|'],
  ['Alt-<', { sequence: '\u001b<', meta: true }, '|ab'],
])('the editor recognizes the shortcut %s by its raw sequence, without a key name', (_, key, expected) => {
  expect(shown(edit(pressed(EMPTY_EDITOR, 'a', 'b'), '', key, WIDTH)?.editor ?? EMPTY_EDITOR)).toBe(expected);
});

describe('the text that was last cut', () => {
  test('is inserted again by Ctrl-Y', () => {
    expect(shown(pressed(line('one two|'), 'C-w', 'C-y', 'C-y'))).toBe('one twotwo|');
    expect(shown(pressed(line('one| two'), 'C-k', 'home', 'C-y'))).toBe(' two|one');
    expect(shown(pressed(line('one| two'), 'C-u', 'end', 'C-y'))).toBe(' twoone|');
    expect(shown(pressed(line('one|'), 'C-y'))).toBe('one|');
  });

  test('can be inserted into a different input line', () => {
    const { cut } = pressing({ editor: line('cut|'), cut: '' }, 'C-u');
    expect(shown(pressing({ editor: line('x|'), cut }, 'C-y').editor)).toBe('xcut|');
  });

  test('is unchanged when a key cuts nothing', () => {
    expect(shown(pressed(line('cut|'), 'C-u', 'left', 'C-u', 'C-k', 'C-w', 'M-d', 'C-y'))).toBe('cut|');
  });

  test('joins the texts of consecutive cuts', () => {
    expect(shown(pressed(line('one two| three four'), 'C-w', 'M-d', 'C-w', 'M-d', 'C-y'))).toBe('one two three four|');
    expect(shown(pressed(line('one two|'), 'C-w', 'left', 'C-w', 'C-y'))).toBe('one| ');
  });
});

describe('undo', () => {
  test('consecutive typing is one step, and so is consecutive deleting', () => {
    const typing = pressed(EMPTY_EDITOR, 'o', 'n', 'e', 'left', 'x', 'y', 'backspace', 'backspace', 'z');
    expect(shown(typing)).toBe('onz|e');
    expect(shown(pressed(typing, 'C-_'))).toBe('on|e');
    expect(shown(pressed(typing, 'C-_', 'C-_'))).toBe('onxy|e');
    expect(shown(pressed(typing, 'C-_', 'C-_', 'C-_'))).toBe('on|e');
    expect(shown(pressed(typing, 'C-_', 'C-_', 'C-_', 'C-_'))).toBe('|');
    expect(shown(pressed(typing, 'C-_', 'C-_', 'C-_', 'C-_', 'C-_'))).toBe('|');
  });

  test('restores a character that Delete removed, even if the preceding Backspace had nothing to delete', () => {
    expect(shown(pressed(line('|ab'), 'backspace', 'delete', 'C-_'))).toBe('|ab');
  });

  test('can be undone by redo, until the next change', () => {
    const twice = pressed(EMPTY_EDITOR, 'a', 'left', 'b', 'C-_', 'C-_');
    expect(shown(pressed(twice, 'M-_'))).toBe('|a');
    expect(shown(pressed(twice, 'M-_', 'M-_', 'M-_'))).toBe('b|a');
    expect(shown(pressed(twice, 'M-_', 'end', 'c', 'M-_'))).toBe('ac|');
  });

  test('restores the draft that an input history entry replaced', () => {
    const past = enterLine(replaceDraft(EMPTY_EDITOR, 'first'));
    const typing = pressed(past, 'd', 'up', '!', 'C-_', 'C-_');
    expect(shown(typing)).toBe('d|');
    expect(shown(pressed(typing, 'e', 'up', 'down'))).toBe('de|');
  });

  test('keeps a limited number of steps, of limited total length', () => {
    let editor = EMPTY_EDITOR;
    for (let index = 0; index < 300; index += 1) editor = paste(editor, 'x');
    expect(editor.undos).toHaveLength(200);
    for (let index = 0; index < 10; index += 1) editor = replaceDraft(editor, String(index).repeat(60_000));
    expect(editor.undos).toHaveLength(4);
  });
});

test('Up and Down move between the rows of a draft in the same column, and from its first or last row into the input history', () => {
  const wide = '漢'.repeat(25);
  const editor = pressed({ ...line(`${wide}\nab\nabcdef|`), history: ['earlier'], historyAt: 1 }, 'left');
  expect(shown(pressed(editor, 'up'))).toBe(`${wide}\nab|\nabcdef`);
  expect(shown(pressed(editor, 'up', 'down'))).toBe(`${wide}\nab\nabcde|f`);
  // The first line's 25 wide characters wrap into rows of 20 and 5, so the second Up moves the cursor into the row of 5.
  expect(shown(pressed(editor, 'up', 'up'))).toBe(`${'漢'.repeat(22)}|漢漢漢\nab\nabcdef`);
  expect(shown(pressed(editor, 'up', 'up', 'up'))).toBe(`漢漢|${'漢'.repeat(23)}\nab\nabcdef`);
  expect(shown(pressed(editor, 'up', 'up', 'up', 'up'))).toBe('earlier|');
  expect(shown(pressed(editor, 'up', 'up', 'up', 'up', 'down'))).toBe(`${wide}\nab\nabcdef|`);
});

test('the Up key at the end of a full-width input row moves the cursor to the row above', () => {
  expect(shown(pressed(line(`${'x'.repeat(80)}|`), 'up'))).toBe(`${'x'.repeat(39)}|${'x'.repeat(41)}`);
});

test('text that would make the draft too long is not inserted', () => {
  const full = paste(EMPTY_EDITOR, 'x'.repeat(MAX_DRAFT_UNITS));
  expect(pressed(full, 'y').before).toHaveLength(MAX_DRAFT_UNITS);
  expect(textOf(pressed(paste(EMPTY_EDITOR, 'ß'.repeat(MAX_DRAFT_UNITS)), 'home', 'M-u'))).toBe(
    'ß'.repeat(MAX_DRAFT_UNITS),
  );
});

test('a paste is one undo step, at the cursor', () => {
  expect(shown(paste(line('a|b'), '1\n2'))).toBe('a1\n2|b');
});

describe('the cursor never ends up inside a grapheme', () => {
  test.each([
    ['typing a letter before a combining accent', '|\u0301x', 'e', 'e\u0301|x'],
    ['typing the first half of a flag emoji', '|🇪x', '🇩', '🇩🇪|x'],
    ['typing a zero-width joiner between two emoji', '👨|👧x', '\u200d', '👨\u200d👧|x'],
    ['deleting the character between the halves of a flag emoji', '🇩x|🇪', 'backspace', '🇩🇪|'],
  ])('when two graphemes are merged by %s', (_, before, key, after) => {
    expect(shown(pressed(line(before), key))).toBe(after);
  });
});

describe('the input history', () => {
  const past = ['first', 'second'].reduce((editor, text) => enterLine(replaceDraft(editor, text)), EMPTY_EDITOR);

  test('shows earlier lines with Up, and returns to the draft with Down', () => {
    const typing = pressed(past, 'd', 'r');
    expect(shown(pressed(typing, 'up'))).toBe('second|');
    expect(shown(pressed(typing, 'up', 'up'))).toBe('first|');
    expect(shown(pressed(typing, 'up', 'up', 'up'))).toBe('first|');
    expect(shown(pressed(typing, 'up', 'up', 'down'))).toBe('second|');
    expect(shown(pressed(typing, 'up', 'up', 'down', 'down'))).toBe('dr|');
    expect(shown(pressed(typing, 'down'))).toBe('dr|');
  });

  test('has a limited size, and omits blank lines', () => {
    let editor = enterLine(replaceDraft(past, '  '));
    expect(editor.history).toEqual(['first', 'second']);
    expect(enterLine(replaceDraft(editor, 'second')).history).toEqual(['first', 'second']);
    for (let index = 0; index < 600; index += 1) editor = enterLine(replaceDraft(editor, `line ${index}`));
    expect(editor.history).toHaveLength(500);
    expect(editor.history.at(-1)).toBe('line 599');
  });
});

test('splitting a long text into graphemes chunk by chunk gives the same result as all at once', async () => {
  const segmenter = new Intl.Segmenter(undefined, { granularity: 'grapheme' });
  const unit = fc.constantFrom(
    'a',
    '\r',
    '\n',
    '漢',
    '\u0301',
    '👩',
    '\u200d',
    '🏽',
    '🇩',
    '\u{1d165}',
    '\u1100',
    '\u1161',
    '\ud800',
  );
  await fc.assert(
    fc.property(fc.array(unit, { minLength: 50, maxLength: 300 }), (units) => {
      const text = units.join('');
      expect(graphemes(text)).toEqual([...segmenter.segment(text)].map(({ segment }) => segment));
    }),
  );
  expect(graphemes(`e${'\u0301'.repeat(100)}x`)).toHaveLength(2);
});

test('the fast path for simple characters gives the same graphemes as Intl.Segmenter', () => {
  const segmenter = new Intl.Segmenter(undefined, { granularity: 'grapheme' });
  for (let code = 0; code < 0x3100; code += 1) {
    const text = `a${String.fromCharCode(code, code)}\n`;
    assert.deepEqual(
      graphemes(text),
      Array.from(segmenter.segment(text), ({ segment }) => segment),
    );
  }
});

test('a long text is passed to the grapheme segmenter in chunks', () => {
  const segment = jest.spyOn(Intl.Segmenter.prototype, 'segment');
  expect(graphemes('ab'.repeat(100))).toHaveLength(200);
  for (const [part] of segment.mock.calls) expect(part.length).toBeLessThan(100);
  segment.mockRestore();
});

describe('for any sequence of keys', () => {
  const parts = [
    'a',
    ' ',
    '_',
    '漢',
    'é',
    'e',
    '\u0301',
    '👩',
    '\u200d',
    '🏽',
    '🇩',
    '🇪',
    '\ufe0f',
    '각',
    '\u11a8',
    '\n',
  ];
  const names = [
    'left right home end backspace delete up down C-a C-e C-b C-f C-left C-right C-d C-h C-k C-u C-w C-y C-_',
    'M-b M-f M-d M-backspace M-u M-_ M-return C-home C-end',
  ].flatMap((row) => row.split(' '));
  const key = fc.oneof(fc.constantFrom(...names), fc.constantFrom(...parts));
  const text = fc.array(fc.constantFrom(...parts)).map((all) => all.join(''));
  const step = fc.oneof(
    { weight: 9, arbitrary: key.map((value) => ({ type: 'key', value })) },
    { weight: 2, arbitrary: text.map((value) => ({ type: 'paste', value })) },
    { weight: 1, arbitrary: fc.constant({ type: 'enter', value: '' }) },
  );

  function happened(now: Edited, { type, value }: { type: string; value: string }): Edited {
    if (type === 'enter') return { ...now, editor: enterLine(now.editor) };
    if (type === 'paste') return { ...now, editor: paste(now.editor, value) };
    return edit(now.editor, now.cut, names.includes(value) ? keyOf(value) : { sequence: value }, 5) ?? now;
  }

  test('the cursor stays on a grapheme boundary, and no grapheme is split', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        let now: Edited = { editor: EMPTY_EDITOR, cut: '' };
        for (const one of steps) {
          now = happened(now, one);
          const { editor } = now;
          assert.deepEqual([...editor.before, ...editor.after], graphemes(textOf(editor)));
          assert.ok(editor.historyAt >= 0, `editor.historyAt is ${editor.historyAt}`);
          assert.ok(editor.historyAt <= editor.history.length, `editor.historyAt is ${editor.historyAt}`);
        }
      }),
      { numRuns: 500 },
    );
  });

  test('undoing every step restores the original text, and redoing every step restores the final text', async () => {
    const unsent = step.filter(({ type }) => type !== 'enter');
    await fc.assert(
      fc.property(text, fc.array(unsent, { maxLength: 60 }), (beginning, steps) => {
        const start: Editor = { ...EMPTY_EDITOR, ...draftOf(beginning), history: ['earlier', 'later'], historyAt: 2 };
        const end = steps.reduce(happened, { editor: start, cut: '' }).editor;
        let editor = pressed(end, 'left');
        while (editor.undos.length > 0) editor = pressed(editor, 'C-_');
        expect(textOf(editor)).toBe(beginning);
        while (editor.redos.length > 0) editor = pressed(editor, 'M-_');
        // If the sequence itself ended with an undo, redoing everything goes past its final text, so the texts cannot be compared.
        if (end.redos.length === 0) expect(textOf(editor)).toBe(textOf(end));
      }),
      { numRuns: 300 },
    );
  });

  test('cutting to the start or end of the line and pasting it back changes nothing', async () => {
    await fc.assert(
      fc.property(text, text, fc.constantFrom('C-u', 'C-k'), (one, other, kill) => {
        // Line breaks are removed first, because cutting one could merge the graphemes on both sides of it, and so move the cursor.
        const whole = (one + other).replaceAll('\n', '');
        const editor: Editor = { ...EMPTY_EDITOR, ...draftOf(whole, one.length) };
        expect(textOf(pressed(editor, kill, 'C-y'))).toBe(textOf(editor));
      }),
      { numRuns: 300 },
    );
  });
});

/** Which names of rooms and nicks are valid, which are the same, and which look alike. */

import assert from 'node:assert/strict';
import fc from 'fast-check';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import {
  badNick,
  badRoom,
  fold,
  NAME_CHARACTERS,
  nickName,
  roomName,
  skeletonOf,
  skeletonsOf,
} from '../../../src/chat/values/names';
import { explain } from '../../../src/chat/values/refusals';

const nick = (text: string) => nickName(text, FIRST_LIMITS);
const room = (text: string) => roomName(text, FIRST_LIMITS);
const why = (text: string) => explain(badNick(text, FIRST_LIMITS)).message;

describe('a nick', () => {
  test.each([
    ['alice'],
    ['Alice_2'],
    ['0x.f-f'],
    ['Zoë'],
    ['Łukasz'],
    ['Nguyễn'],
    ['Straße'],
    ['Вова'],
    ['Ґалаґан'],
    ['Άννα'],
    ['Գարիկ'],
    ['გიორგი'],
    ['שָׁלוֹם'],
    ['عَلِيّ'],
    ['کیوان۱۲'],
    ['सुरेश'],
    ['রহিম'],
    ['ரவி'],
    ['น้ำฝน'],
    ['ນ້ຳ'],
    ['မြွှေး'],
    ['សុខ'],
    ['བཀྲཤིས'],
    ['አበበ'],
    ['ᏣᎳᎩ'],
    ['ⵣⵓ'],
    ['佐々木さん'],
    ['ラーメン'],
    ['Kim김철수'],
    ['李_Lee2'],
    ['林ㄌㄧㄣLin'],
    ['𠮷野'],
  ])('such as %s is accepted unchanged', (text) => {
    expect(nick(text)).toBe(text);
  });

  test.each([
    ['Ａｌｉｃｅ', 'Alice'],
    ['𝖆𝖑𝖎𝖈𝖊', 'alice'],
    ['ﬁona', 'fiona'],
    ['ｱｲｳ', 'アイウ'],
    ['e\u0301va', 'éva'],
    ['ﺏ', 'ب'],
    ['\u212bsa', 'Åsa'],
  ])('typed as %s is normalized to %s', (text, expected) => {
    expect(nick(text)).toBe(expected);
  });

  test.each([
    ['the empty text', '', 'cannot be empty'],
    ['a space', 'a b', 'cannot contain a space;'],
    ['a symbol', 'a@b', 'cannot contain @;'],
    ['a leading symbol', '_a', 'must begin with a letter or digit'],
    ['a leading combining mark', '\u0301a', 'must begin with a letter or digit'],
    ['an emoji', 'a😀', 'U+1F600'],
    ['half a surrogate pair', 'a\ud83d', 'U+D83D'],
    ['more than 32 characters', 'a'.repeat(33), 'at most 32 characters'],
    ['far more than 32 characters', 'a'.repeat(1000), 'at most 32 characters'],
    ['a character that stands for several words', '\ufdfa', 'U+FDFA'],
    ['a character of a recent Unicode version', '\u{1ccd6}lice', 'U+1CCD6'],
    ['a script that is no longer used', '𓀀', 'U+13000'],
    ['half a syllable', 'ㅋㅋ', 'U+314B'],
  ])('cannot be or contain %s', (_, text, expected) => {
    expect(nick(text)).toBeUndefined();
    expect(why(text)).toMatch(/^a username (can|cannot|must) /);
    expect(why(text)).toContain(expected);
    expect(why(text)).not.toContain('\n');
    expect(room(text)).toBeUndefined();
  });

  test.each(
    '34f 115f 1160 3164 ffa0 17b4 17b5 180b 180e 180f 200b 200c 200d 2060 feff ad fe0f e0101 61c 200e 202e 2066 206f e0041'
      .split(' ')
      .map((code) => [code]),
  )('cannot contain the invisible U+%s', (code) => {
    const hidden = String.fromCodePoint(Number.parseInt(code, 16));
    for (const text of [`ali${hidden}ce`, `alice${hidden}`]) expect([nick(text), room(text)]).toEqual([]);
  });

  test('no character that is allowed in names is invisible', () => {
    const hidden = /[\p{Default_Ignorable_Code_Point}\p{Bidi_Control}\p{C}\p{Z}\p{Me}]/u;
    const found: string[] = [];
    for (let point = 0x80; point < 0x32000; point += 1) {
      const character = String.fromCodePoint(point);
      if (NAME_CHARACTERS.test(character) && hidden.test(character)) found.push(point.toString(16));
    }
    expect(found).toEqual([]);
  });

  test.each([
    ['four combining marks', 'q\u0307\u0323\u0304\u0301', true],
    ['five combining marks', 'q\u0307\u0323\u0304\u0301\u0306', false],
    ['a repeated combining mark', 'z\u0304\u0304', false],
    ['a combining mark on a dash', 'a-\u0304', false],
  ])('has the same limits on combining marks as a room name (%s, as in %s, accepted: %s)', (_, text, expected) => {
    expect([nick(text) !== undefined, room(text) !== undefined]).toEqual([expected, expected]);
  });

  test.each([
    ['Latin and Cyrillic', 'аlice'],
    ['Latin and Greek', 'alicε'],
    ['Latin and Cherokee', 'aliᏟe'],
    ['Cyrillic and Greek', 'вοва'],
    ['Arabic and Hebrew', 'אب'],
    ['kana and hangul', 'さ김'],
    ['Bopomofo and kana', 'ㄅさ'],
    ['Cyrillic and Han', 'во中'],
    ['letters with an Arabic digit', 'alice\u0661'],
    ["a letter with another script's mark", 'alice\u064b'],
  ])('cannot mix the scripts %s, although a room name can', (_, text) => {
    expect(nick(text)).toBeUndefined();
    expect(why(text)).toContain('cannot mix scripts');
    expect(room(text)).toBe(text);
  });

  test.each([['ب\u06612'], ['ب\u06690'], ['ب\u0661\u06f2'], ['\u09672']])(
    'cannot mix digits of different scripts, as in %s, although a room name can',
    (text) => {
      expect(nick(text)).toBeUndefined();
      expect(why(text)).toContain('cannot mix digits');
      expect(room(text)).toBe(text);
    },
  );

  test.each(['NickServ', 'chanserv', 'N1ckServ', 'Nick-Serv_', 'ＯｐｅｒＳｅｒｖ', 'MernoServ'])(
    'cannot resemble an IRC service, as %s does, although a room name can',
    (text) => {
      expect(why(text)).toContain('because IRC clients send passwords');
      expect([nick(text), room(text) !== undefined, nick('observ')]).toEqual([undefined, true, 'observ']);
    },
  );
});

test('the name of a room can be written with or without #', () => {
  expect([room('#Lobby'), room('Lobby'), room('##lobby'), room('#')]).toEqual(['Lobby', 'Lobby', undefined, undefined]);
  expect(explain(badRoom('##lobby', FIRST_LIMITS))).toEqual({
    code: 'bad-room',
    message: expect.stringMatching(/^a room name cannot contain #; use letters, /),
  });
});

describe('case folding', () => {
  test.each([
    ['Alice', 'aLICE'],
    ['ВОВА', 'вова'],
    ['ΟΔΟΣ', 'οδος', 'οδοσ'],
    ['Straße', 'STRASSE'],
    ['ΆΝΝΑ', 'άννα'],
    ['ᏣᎳᎩ', 'ꮳꮃꭹ'],
    ['Ｂob', 'bob'],
    ['e\u0301va', 'ÉVA'],
    ['ıŞIL', 'işil'],
    ['@Zoë', '@ZOË'],
  ])('makes the names %s and %s equal', (...names) => {
    expect(new Set(names.map(fold)).size).toBe(1);
  });

  test('leaves invalid names unchanged, because Node versions may fold them differently', () => {
    for (const text of ['\u{1ccd6}LICE', 'A😀', '\ua7dc', '\ud83dÄ']) expect(fold(text)).toBe(text);
    expect(fold('Ä'.repeat(2000))).toBe('Ä'.repeat(2000));
  });
});

describe('lookalike detection', () => {
  test.each([
    ['alice', 'Alice', 'a1ice', 'aIice', 'AIICE', 'аlісе', 'ａlice'],
    ['modern', 'rnodern', 'MODERN', 'm0dern', 'modem', 'rnodem'],
    ['bob', 'B0B', 'ВОВ', 'вов', 'ВоВ'],
    ['paypal', 'раураl', 'РАУРАӀ'],
    ['scope', 'ѕсоре', 'ЅСОРЕ'],
    ['Hop', 'Нор', 'ΗΟΡ', 'հօр'],
    ['istanbul', 'İSTANBUL', 'ıstanbul', 'i\u0307stanbul'],
    ['caca', 'СаСа', 'саса'],
    ['力', 'カ'],
    ['ŵ', 'w\u0302'],
    ['ƃ\u0323', 'b\u0304\u0323'],
  ])('treats the nicks %s and %s as confusable', (...nicks) => {
    expect(new Set(nicks.map(skeletonOf)).size).toBe(1);
  });

  test('keeps the Latin nicks Eva and Ena distinct, although the Greek Ενα resembles both', () => {
    expect(skeletonsOf('Ενα')).toEqual(['ena', 'eva']);
    expect(skeletonsOf('ΕΝΑ')).toEqual(['ena']);
    expect(skeletonsOf('Eva')).toEqual(['eva']);
    expect(skeletonsOf('Ena')).toEqual(['ena']);
    const names = ['ana', 'ava', 'ray', 'rau', 'yau', 'sam', '5am', 'jim', '3im', 'dad', 'bad', 'gag', 'vim', 'wim'];
    expect(new Set(names.flatMap(skeletonsOf)).size).toBe(names.length);
  });

  test('treats only 1, i and l as alike, and 0 and o, among the ASCII letters and digits', () => {
    const letters = [...'abcdefghijklmnopqrstuvwxyz23456789', '0', '1'];
    expect(new Set(letters.map(skeletonOf)).size).toBe(letters.length - 3);
  });

  test('compares texts unchanged if they are very long or are not names', () => {
    for (const text of ['I😀', '1\u{1ccd6}', 'а'.repeat(2000)]) expect(skeletonsOf(text)).toEqual([text]);
  });
});

describe('for any text', () => {
  const anything = fc.oneof(
    fc.string({ unit: 'binary', maxLength: 12 }),
    fc.string({ unit: 'grapheme', maxLength: 12 }),
    fc.string({
      unit: fc.constantFrom(...'iIıİjlL1|0oOσςΣßẞеЕв\u0307\u0323\u0345\u0301\u0e4d\u0e32\u0e33ǆǅ가ᄀ\u11a8ﬁ'),
    }),
  );
  /** Mostly valid nicks: letters, digits and marks of one script. */
  const blocks = [
    0x41, 0xc0, 0x180, 0x370, 0x400, 0x531, 0x5d0, 0x620, 0x905, 0xe01, 0x10a0, 0x13a0, 0x1e00, 0x1f00, 0xac00,
  ];
  const likely = fc
    .tuple(fc.constantFrom(...blocks), fc.array(fc.nat(120), { minLength: 1, maxLength: 8 }))
    .map(([from, offsets]) => String.fromCodePoint(...offsets.map((offset) => from + offset)));
  const texts = fc.oneof(anything, likely);
  const check = (holds: (text: string) => void) => fc.assert(fc.property(texts, holds), { numRuns: 1000 });

  test('case folding is idempotent', async () => {
    await check((text) => expect(fold(fold(text))).toBe(fold(text)));
  });

  test('reducing a name to its skeleton, the form in which lookalikes are equal, is idempotent and ignores case', async () => {
    await check((text) => {
      const skeleton = skeletonOf(text);
      assert.deepEqual([skeletonOf(skeleton), skeletonOf(fold(text))], [skeleton, skeleton]);
      for (const one of skeletonsOf(text)) assert.equal(skeletonOf(one), one);
    });
  });

  test('every Unicode normal form of a name gives the same name', async () => {
    let names = 0;
    await check((text) => {
      const name = nick(text);
      if (name === undefined) return;
      names += 1;
      for (const form of ['NFC', 'NFD', 'NFKC', 'NFKD']) {
        expect(nick(text.normalize(form))).toBe(name);
        expect(fold(text.normalize(form))).toBe(fold(name));
      }
      expect([nick(name), room(name), name.normalize('NFC')]).toEqual([name, name, name]);
      expect(skeletonsOf(name)[0]).toBe(skeletonOf(name));
    });
    expect(names).toBeGreaterThan(100);
  });

  test('a name in upper or lower case is the same name', async () => {
    await check((text) => {
      const name = nick(text);
      for (const other of [name?.toUpperCase(), name?.toLowerCase()]) {
        if (name === undefined || other === undefined || nick(other) === undefined) continue;
        expect([fold(other), skeletonOf(other)]).toEqual([fold(name), skeletonOf(name)]);
      }
    });
  });
});

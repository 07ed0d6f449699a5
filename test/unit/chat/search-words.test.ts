/** Tests which words of a text a search matches, and which it highlights. */
import fc from 'fast-check';
import { placesOf, spacedWordsOf, termsOf, wordsOf } from '../../../src/chat/values/search-words';
import { inflectedTermsOf } from '../../../src/chat/values/word-forms';

const marked = (typed: string, text: string) => {
  const places = placesOf(inflectedTermsOf(typed), text);
  return places.every(({ length }) => length > 0) ? places.flat().map(([from, to]) => text.slice(from, to)) : undefined;
};

test.each([
  ['postgres billing', 'move billing to Postgres', ['Postgres', 'billing']],
  ['jose', 'ask José', ['José']],
  ['JOSÉ', 'ask Jose\u0301!', ['Jose\u0301']],
  ['strasse lodz', 'Straße in Łódź', ['Straße', 'Łódź']],
  ['istanbul', 'İSTANBUL', ['İSTANBUL']],
  ['οδος', 'ΟΔΌΣ', ['ΟΔΌΣ']],
  ['привет', 'ПРИВЕТ всем', ['ПРИВЕТ']],
  ['שלום', 'שָׁלוֹם', ['שָׁלוֹם']],
  ['deplo', 'the deployment', ['deployment']],
  ['"to postgres"', 'move billing to Postgres', ['to Postgres']],
  ['“to postgres”', 'move billing to Postgres', ['to Postgres']],
  ['10.0.0.12', 'ping 10.0.0.12: down', ['10.0.0.12']],
  ['会議', '明日の会議は十時です', ['会議']],
  ['api', '新しいAPIです', ['API']],
  ['ガイド', 'ｶﾞｲﾄﾞ', ['ｶﾞｲﾄﾞ']],
  ['ประชุม', 'มีประชุมพรุ่งนี้', ['ประชุม']],
  ['회의', '내일 회의는', ['회의는']],
  ['🎉', 'done🎉', ['🎉']],
  ['file', 'the ﬁle', ['ﬁle']],
])('the search query %s matches the message %s, and the matching words are highlighted', (typed, text, wanted) => {
  expect(marked(typed, text)).toEqual(wanted);
});

test.each([
  ['ploy', 'the deployment'],
  ['"deplo"', 'the deployment'],
  ['d', 'the deployment'],
  ['"postgres to"', 'move billing to Postgres'],
  ['議会', '明日の会議は十時です'],
  ['かき', 'がき'],
  ['कम', 'काम'],
  ['"invoices"', 'an invoice'],
  ['hosts.example', 'host.example'],
  ['user_ids', 'user_id'],
  ['news', 'new'],
  ['notes', 'not'],
  ['thing', 'the'],
  ['hoping', 'hopping'],
  ['university', 'universe'],
])('the search query %s does not match the message %s', (typed, text) => {
  expect(marked(typed, text)).toBeUndefined();
});

test.each([
  'invoice invoices invoiced invoicing',
  'deploy deploys deployed deploying',
  'query queries queried querying',
  'stop stops stopped stopping',
  'use uses used using',
  'fix fixes fixed fixing',
  'install installs installed installing',
])('a search for any one of the word forms "%s" finds all of them', (text) => {
  for (const word of text.split(' ')) expect(marked(word, text)).toEqual(text.split(' '));
});

test('an indexed word contains no character that SQLite treats as a separator or as syntax', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), fc.string(), (any, ascii) => {
      for (const word of wordsOf(`${any}℀ ½ ${ascii}`)) expect(word).toMatch(/^([a-z\d]|[^\0-\x7f])+$/u);
      // The fast path for ASCII must give the same words.
      expect(wordsOf(`${ascii} é`)).toEqual([...wordsOf(ascii), 'e']);
    }),
  );
});

test('only the first 32 occurrences of a word in a text are located', () => {
  expect(placesOf(termsOf('a'), 'a '.repeat(33))[0]).toHaveLength(32);
});

test('search indexing and highlighting split any text into the same words', async () => {
  const unit = fc.constantFrom('a', 'B7', ' ', '!', '\n', 'é', 'x'.repeat(63));
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => spacedWordsOf(text) === ['', ...wordsOf(text), ''].join(' ')),
  );
});

import { sentence } from '../../../src/web/core/notice-text';

test.each([
  ['bob belongs to somebody else', 'bob belongs to somebody else.'],
  ['you are not in ops; /join ops', 'You are not in ops; /join ops'],
  ['the name #ops is taken; choose another one', 'The name #ops is taken; choose another one.'],
  ['the name is not valid; use a-z and _.:/-', 'The name is not valid; use a-z and _.:/-'],
  ['there is no #anm. Did you mean ann?', 'There is no #anm. Did you mean ann?'],
  ['the topic is now https://example.org/plan', 'The topic is now https://example.org/plan'],
])(
  'the notice "%s" is capitalized and punctuated for display, without altering nicks or commands',
  (notice, expected) => {
    expect(sentence(notice)).toBe(expected);
  },
);

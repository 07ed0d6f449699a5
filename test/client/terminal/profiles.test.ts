/** Display names in the window, with the real cache of profiles. */

import type { Profile } from '../../../src/chat/features/profiles';
import { problemIn, type QueryCall } from '../../../src/chat/queries';
import { ProfileCache } from '../../../src/client/session/profiles';
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { sanitize } from '../../../src/client/text/sanitize';
import { textsIn } from '../../../src/protocol/wire/client';
import { personRow, whoisRow } from '../rows';
import { message, Story } from './window-model';

const UNSET = { title: '', timeZone: '', photo: '', guest: false, mayInvite: false };
const BOB: Profile = { ...UNSET, nick: 'bob', person: 2, name: 'Bob Okafor', displayName: 'Bob Okafor' };

/** A room with Bob and 2,000 others, whom the list of people shows before him. */
function inLargeRoom() {
  const story = Story.online({ columns: 120, rows: 24 });
  const [tasks, requested]: [(() => void)[], string[]] = [[], []];
  const cache = new ProfileCache({
    fetch: ({ args }, then) => {
      requested.push(...textsIn(args));
      then(/bob|oka/i.test(textsIn(args).join()) ? [BOB] : []);
    },
    soon: (task) => tasks.push(task),
    onChange: (profiles) => story.happen({ type: 'profiles', profiles }),
  });
  cache.refresh();
  const rows = [...Array.from({ length: 2000 }, (_, at) => `a${at}`), 'bob'].map((name) => ({
    name,
    online: true,
    away: '',
  }));
  story.hear({ type: 'answer', what: 'names', args: { room: 'lobby' }, rows } as never);
  const screen = () => {
    view(story.state, UNICODE_GLYPHS);
    for (const task of tasks.splice(0)) task();
    return sanitize(view(story.state, UNICODE_GLYPHS).conversation.join('\n'));
  };
  return { story, cache, requested, screen };
}

test('names are fetched once, only for those on screen, and follow changes', () => {
  const { story, cache, requested, screen } = inLargeRoom();
  story.hear(message({ nick: 'bob', author: 2, index: 1, text: '@bob', mentions: [{ person: 2, from: 0, to: 4 }] }));
  story.hear(message({ nick: 'bob', author: undefined, index: 2, text: 'imported' }));
  expect(screen()).toMatch(/Bob Okafor: @Bob Okafor.* bob: imported/s);
  cache.add([{ ...BOB, displayName: 'Ann (@bob)', guest: true }]);
  expect(screen()).toContain('bob (Ann) (guest): @bob (Ann)');
  expect(requested.length).toBeLessThan(25);
  cache.refresh();
  expect(screen()).toContain('Bob Okafor:');
});

test('a lookup of many people with long usernames is sent in queries that the servers accept', () => {
  const [tasks, sent]: [(() => void)[], QueryCall[]] = [[], []];
  const nicks = Array.from({ length: 250 }, (_, at) => `somebody-with-a-long-name-${at}`);
  new ProfileCache({
    fetch: (query, then) => sent.push(query) && then([]),
    soon: (task) => tasks.push(task),
    onChange: (profiles) => nicks.map((nick) => profiles.of(nick)),
  }).refresh();
  for (const task of tasks) task();
  expect(sent.map(problemIn)).toEqual([undefined, undefined, undefined]);
  expect(sent.flatMap(({ args }) => textsIn(args)).sort()).toEqual(nicks.sort());
});

test('@oka is completed to the username of Bob Okafor', () => {
  const { story, screen } = inLargeRoom();
  story.type('@oka');
  screen();
  expect(story.press('tab').chat.current.draft).toBe('@bob ');
});

test('the quick switcher finds a person by display name', () => {
  const { story, screen } = inLargeRoom();
  story.press('C-k').type('Okafor');
  expect(screen()).toContain('@bob Bob Okafor');
});

test('/whois shows the name, the title and the guest mark', () => {
  const { story, screen } = inLargeRoom();
  const rows = [whoisRow('bob', { profile: { ...BOB, title: 'Auditor', guest: true } })];
  story.enter('/whois bob').hear({ type: 'answer', what: 'whois', args: { nick: 'bob' }, rows });
  expect(screen()).toMatch(/profile: Bob Okafor · Auditor.*guest: yes/s);
});

test('/names shows the name, the title and the guest mark', () => {
  const { story, screen } = inLargeRoom();
  const args = { room: 'lobby' };
  story.enter('/names').hear({ type: 'answer', what: 'names', args: { room: 'lobby' }, rows: [personRow('bob')] });
  const queries = story
    .effects()
    .flatMap((effect) => (effect.type === 'query' && Object(effect.query).what === 'profiles' ? effect : []));
  expect(queries).toMatchObject([{ query: { args } }]);
  const rows = [{ ...BOB, title: 'Auditor', guest: true }];
  story.hear({ type: 'answer', what: 'profiles', args, rows, id: queries[0]?.id } as never);
  expect(screen()).toContain('bob (guest): Bob Okafor · Auditor');
});

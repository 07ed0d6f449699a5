/** Tests the history checker with hand-made histories, each with one violation. */
import { checkHistory, type History, type Page, type Posted, type Shown, type Transcript } from './history';

function posted(text: string, fields: Partial<Posted> = {}): Posted {
  const number = Number(text.slice(1));
  const client = text.slice(0, 1);
  return { client, person: client, session: client, number, room: 'lobby', text, atMs: 100 * number, ...fields };
}

function acked(text: string, position: number, atMs: number, fields: Partial<Posted> = {}): Posted {
  return { ...posted(text, fields), acked: { position, atMs } };
}

function message(position: number, index: number, text: string, fields: Partial<Shown> = {}): Shown {
  return { position, index, text, room: 'lobby', earlier: false, ...fields };
}

function seen(client: string, ...shown: readonly Shown[]): Transcript {
  return {
    client,
    person: client,
    shown,
    pages: [],
    joined: new Map([['lobby', 0]]),
    isHere: true,
    complete: ['lobby'],
  };
}

function page(more: boolean, ...messages: readonly Shown[]): Page {
  return { room: 'lobby', messages, more };
}

const good: History = {
  posts: [acked('a1', 5, 150), acked('a2', 7, 260), acked('b1', 6, 180), posted('b2')],
  transcripts: [
    seen('a', message(5, 1, 'a1'), message(6, 2, 'b1'), message(7, 3, 'a2')),
    seen('b', message(5, 1, 'a1', { earlier: true }), message(6, 2, 'b1'), message(7, 3, 'a2')),
  ],
};

test('the history checker accepts a correct history', () => {
  expect(checkHistory(good)).toEqual([]);
});

test('the history checker allows an unacknowledged post to be delivered', () => {
  const [a] = good.transcripts;
  const longer = seen('a', ...(a?.shown ?? []), message(9, 4, 'b2'));
  expect(checkHistory({ ...good, transcripts: [longer] })).toEqual([]);
});

const shown = good.transcripts[0]?.shown ?? [];
const bad: readonly (readonly [string, Partial<History>, string])[] = [
  ['a duplicate', { transcripts: [seen('a', ...shown, message(8, 4, 'a1'))] }, 'a1 is at position 5 and at 8'],
  [
    'a skipped message',
    { transcripts: [seen('a', message(5, 1, 'a1'), message(7, 3, 'a2')), seen('b', ...shown)] },
    'a saw index 3 of lobby after 1',
  ],
  [
    'two messages at one position',
    { transcripts: [seen('a', ...shown), seen('b', message(5, 1, 'b2'), ...shown.slice(1))] },
    'position 5 is a1 for one and b2 for b',
  ],
  [
    'messages delivered out of order',
    { transcripts: [seen('a', message(6, 1, 'b1'), message(5, 2, 'a1'), message(7, 3, 'a2'))] },
    'a went back from position 6 to 5',
  ],
  [
    'a message that nobody posted',
    { transcripts: [seen('a', ...shown, message(8, 4, 'ghost'))] },
    'a saw ghost, which nobody posted',
  ],
  [
    'a message in another room',
    { transcripts: [seen('a', ...shown, message(8, 1, 'b2', { room: 'attic' }))] },
    'a saw b2 in attic, it was posted in lobby by b',
  ],
  [
    'an acknowledged message that is not there',
    { posts: [...good.posts, acked('c1', 8, 300)] },
    'c1 was acknowledged at 8, and nobody saw it',
  ],
  [
    'an acknowledgement with the wrong position',
    { posts: [acked('a1', 6, 150), acked('a2', 7, 260), acked('b1', 6, 180)] },
    'a1 was acknowledged at 6, where b1 is',
  ],
  [
    'reordered posts of one session',
    { posts: [acked('a1', 5, 150, { number: 3 }), acked('a2', 7, 260), acked('b1', 6, 180)] },
    'post 3 of a came before its post 2',
  ],
  [
    'a post ordered before one that was already acknowledged',
    { posts: [acked('a1', 5, 650, { atMs: 500 }), acked('a2', 7, 260), acked('b1', 6, 180)] },
    'a1 was posted after a2 had been acknowledged, and came before it',
  ],
  [
    'a first message left out',
    { transcripts: [seen('a', ...shown), seen('b', ...shown.slice(1))] },
    'b saw index 2 of lobby after 0',
  ],
  [
    'a message from a room that the client had not joined',
    {
      posts: [...good.posts, acked('c1', 8, 300, { room: 'attic' })],
      transcripts: [seen('a', ...shown, message(8, 1, 'c1', { room: 'attic' }))],
    },
    'a saw index 1 of attic, where it had not come',
  ],
  [
    'a gap in a history page',
    { transcripts: [{ ...seen('a', ...shown), pages: [page(true, message(5, 1, 'a1'), message(7, 3, 'a2'))] }] },
    'a page of a has index 3 of lobby after 1',
  ],
  [
    'a history page without its start',
    { transcripts: [{ ...seen('a', ...shown), pages: [page(false, message(6, 2, 'b1'))] }] },
    'a page of a has index 2 of lobby after 0',
  ],
  [
    'a page that contradicts the delivered messages',
    { transcripts: [{ ...seen('a', ...shown), pages: [page(false, message(5, 1, 'b2'))] }] },
    'position 5 is a1 for one and b2 for a',
  ],
  [
    'a delivered message that was refused',
    {
      posts: [...good.posts, posted('c1', { refused: true })],
      transcripts: [seen('a', ...shown, message(8, 4, 'c1'))],
    },
    'a saw c1, which was refused',
  ],
  [
    'a direct message that a third person received',
    {
      posts: [...good.posts, acked('c1', 8, 300, { room: '@b' })],
      transcripts: [seen('a', ...shown, message(8, 1, 'c1', { room: '@c' }))],
    },
    'a saw c1 in @c, it was posted in @b by c',
  ],
  [
    'a direct message that its recipient never received',
    {
      posts: [...good.posts, acked('a3', 8, 300, { room: '@b' })],
      transcripts: [seen('a', ...shown, message(8, 1, 'a3', { room: '@b' })), seen('b', ...shown)],
    },
    'b never saw a3, which a said to @b',
  ],
  [
    'a client that missed the last message',
    { transcripts: [seen('a', ...shown), seen('b', ...shown.slice(0, 2))] },
    'b saw lobby up to 2, it goes up to 3',
  ],
];

test.each(bad)('the history checker reports %s', (_, change, expected) => {
  expect(checkHistory({ ...good, ...change })).toContain(expected);
});

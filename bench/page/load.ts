/** A process in which several members keep a chat busy, within the documented limits. Its argument is a `LoadSettings` in JSON. */
import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { request, storm } from './requests';

export interface LoadSettings {
  readonly name: keyof typeof LOADS;
  readonly url: string;
  readonly members: readonly { readonly token: string; readonly webhook: string }[];
}

const POSTS_AT_ONCE = 16;
const STORMING_MEMBERS = 2;

const { name, url, members }: LoadSettings = JSON.parse(process.argv[2] ?? '');
let receivedBytes = 0;

/** What each member repeats. */
const LOADS = {
  posts: (member: number) =>
    Promise.all(
      Array.from({ length: POSTS_AT_ONCE }, () => call(member, 'post', { room: 'busy', text: 'x'.repeat(100) })),
    ),
  history: (member: number) => call(member, 'history?room=long&limit=200'),
  search: (member: number, turn: number) => call(member, `search?text=word${turn % 50}`),
  storm: (member: number) => (member < STORMING_MEMBERS ? storm(members[member]?.webhook ?? '', 'Noise') : sleep(1000)),
};

async function call(member: number, path: string, body?: object): Promise<void> {
  const { length } = await request(`${url}/api/${path}`, body, members[member]?.token);
  receivedBytes += length;
}

// Real members have machines of their own, so this process yields the processors to the chat.
setPriority(10);
process.on('message', () => process.send?.(receivedBytes));
process.on('disconnect', () => process.exit());
for (const member of members.keys())
  void (async () => {
    for (let turn = 0; ; turn += 1) await LOADS[name](member, turn);
  })();

// Copies the lines of a room into another room, which may be in another cluster. It copies each line once, even if it is stopped
// and started again: the number in its own last line tells where to continue. It looks back 500 lines.
//
//   node bridge.js a/client.key lobby b/client.key mirror
import { connect, type Message, SynodError } from 'synod';

const [fromKey = '', from = '', toKey = '', to = ''] = process.argv.slice(2);
const source = await connect({ key: fromKey, room: from, nick: `${from}-reader`, history: 500 });
const target = await connect({ key: toKey, room: to, nick: `${from}-bridge`, history: 500 });

const last = target.earlier.findLast(({ nick }) => nick === target.nick);
const copied = Number(last?.text.match(/^#(\d+) /)?.[1] ?? 0);
console.log(`copying from line ${copied + 1} on`);

for (const message of source.earlier) if (message.index > copied) await copy(message);
for await (const message of source) await copy(message);

async function copy({ index, nick, text }: Message): Promise<void> {
  try {
    await target.post(`#${index} ${nick}: ${text}`);
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== 'text-too-long') throw error;
    await target.post(`#${index} ${nick} said more than fits in a line here`);
  }
}

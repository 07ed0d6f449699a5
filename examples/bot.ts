// A bot that answers !ping. Start it with the clients' key file: node bot.js client.key
import { connect } from 'synod';

const [key = 'client.key', room = 'lobby'] = process.argv.slice(2);
const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort());

const chat = await connect({ key, room, nick: 'bot', signal: stop.signal });
console.log(`${chat.nick} is in ${chat.room}`);
for await (const { nick, text } of chat) {
  // The bot also reads its own lines.
  if (nick !== chat.nick && text === '!ping') await chat.post(`${nick}: pong`);
}

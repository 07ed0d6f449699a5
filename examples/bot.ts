// A bot that answers each !ping exactly once, even if it is killed at any moment or the !ping came while it was down.
//
//   SYNOD_TOKEN=$(synod bot add pingbot --room lobby) node bot.js
import { connect } from 'synod';

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort());

const chat = await connect({ token: process.env.SYNOD_TOKEN, signal: stop.signal });
console.log(`${chat.nick} is connected`);
for await (const event of chat.consume('pings')) {
  // Ignore notices and other bots, because two bots that answer each other would never stop.
  if (event.type !== 'message' || event.isNotice || event.isFromBot) continue;
  if (event.text === '!ping') event.reply('pong');
}

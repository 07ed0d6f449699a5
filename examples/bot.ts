// A bot that answers each !ping exactly once, wherever it is killed, and also those that came while it was down.
//
//   SYNOD_TOKEN=$(synod bot add pingbot --room lobby) node bot.js
import { connect } from 'synod';

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort());

const chat = await connect({ token: process.env.SYNOD_TOKEN, signal: stop.signal });
console.log(`${chat.nick} is connected`);
for await (const event of chat.consume('pings')) {
  // Programs that answer notices or each other never stop.
  if (event.type !== 'message' || event.isNotice || event.isFromBot) continue;
  if (event.text === '!ping') event.reply('pong');
}

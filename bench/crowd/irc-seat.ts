/** An IRC client for one simulated user. It is minimal, because thousands of these clients share a CPU core with the measured servers. */
import { connect, type Socket } from 'node:net';
import type { Seat, Visitor } from './people';

const CAPABILITIES = 'server-time message-tags away-notify';
/** The delay before a failed login is retried. */
const AGAIN_MS = 1000;
const buffer = Buffer.allocUnsafe(256 * 1024);

export function ircSeat(port: number, { nick, rooms, onText, onOffline, onCutOff }: Visitor, password?: string): Seat {
  let socket: Socket;
  let rest = '';
  let joined = 0;
  let isDropped = false;
  let onIn = () => {};
  const send = (line: string) => void socket.write(`${line}\r\n`);
  const onLine = (text: string, start: number, end: number) => {
    let at = text[start] === '@' ? text.indexOf(' ', start) + 1 : start;
    if (text[at] === ':') at = text.indexOf(' ', at) + 1;
    const is = (command: string) => text.startsWith(command, at);
    if (is('PRIVMSG ')) onText(text.slice(text.indexOf(' :', at) + 2, end));
    else if (is('JOIN ')) return;
    else if (is('AWAY :offline') || is('AWAY offline')) onOffline();
    else if (is('PING ')) send(`PONG ${text.slice(at + 5, end)}`);
    else if (is('376 ') || is('422 ')) send(`JOIN ${rooms.map((room) => `#${room}`).join()}`);
    else if (is('366 ') && ++joined === rooms.length) onIn();
    else if (is('433 ')) setTimeout(() => send(`NICK ${nick}`), AGAIN_MS);
  };
  const callback = (bytes: number) => {
    const text = rest + buffer.toString('latin1', 0, bytes);
    let from = 0;
    for (let to = text.indexOf('\r\n'); to >= 0; to = text.indexOf('\r\n', from)) {
      onLine(text, from, to);
      from = to + 2;
    }
    rest = text.slice(from);
    return true;
  };
  const dial = () => {
    rest = '';
    joined = 0;
    socket = connect({ host: '127.0.0.1', port, noDelay: true, onread: { buffer, callback } });
    const pass = password === undefined ? [] : [`PASS ${password}`];
    send(
      [...pass, 'CAP LS 302', `CAP REQ :${CAPABILITIES}`, `NICK ${nick}`, `USER ${nick} 0 * :${nick}`, 'CAP END'].join(
        '\r\n',
      ),
    );
    socket.on('error', () => {});
    socket.on('close', () => {
      if (isDropped) return;
      if (joined >= rooms.length) onCutOff();
      else setTimeout(() => isDropped || dial(), AGAIN_MS);
    });
  };
  dial();
  return {
    isIn: new Promise((resolve) => {
      onIn = resolve;
    }),
    post: (room, text) => send(`PRIVMSG #${room} :${text}`),
    drop: () => {
      isDropped = true;
      socket.destroy();
    },
  };
}

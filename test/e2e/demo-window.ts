/** `synod demo` on a pseudo-terminal, and a user who follows its hints. */
import { ChatWindow, type ChatWindowOptions } from '../support/harness/chat-window';

export const KEYS = {
  kill: '\u001b[15~',
  freeze: '\u001b[17~',
  // Use Ctrl-X 7 instead of F7, so that the test also covers the shortcuts for terminals without function keys.
  wipe: '\u00187',
  restart: '\u001b[19~',
  select: '\u001b[20~',
  acknowledge: '\u000f',
  hints: '\u001b[24~',
};

export const WAITING_MESSAGE = 'is anybody there?';

/**
 * The steps of the demo's tour: a text to wait for on screen, and the keys to type then. The first step also waits for the bots to post.
 */
export const TOUR: readonly (readonly [shown: RegExp, keys: string])[] = [
  [/const quorum.*▸ server \d leader .*Press\s+F5\s+to\s+kill\s+it/s, KEYS.kill],
  [/1 firing.*FIRING +server \d is down.*Press Ctrl-O.*URGENT ci/s, KEYS.acknowledge],
  [/▸ server \d killed [^\n]*- \d+ behind.*Press\s+F7/s, KEYS.wipe],
  [/▸ server \d wiped .*Press F8 to bring server \d back with an empty disk/s, KEYS.restart],
  [/all 3 servers are up.*press F5 twice/s, KEYS.kill + KEYS.kill],
  [/Reconnecting.*Type a message/s, `${WAITING_MESSAGE}\r`],
  [/Your phone rings: "The chat is down at localhost".*Your message waits.*1 not confirmed/s, KEYS.restart],
  [/2 of 3 servers are up.*what has waited arrives once/s, KEYS.restart],
  [/all 3 servers are up.*▸ balancer \d up, you/s, KEYS.kill],
  [/balancer \d up, you.*Nothing was lost.*Next, freeze/s, ''],
];

/** Starts `synod demo` in a window. `options.folder` holds both the user's home folder and the demo's temporary folder. */
export function openDemo(options: Omit<ChatWindowOptions, 'config' | 'nick'>): ChatWindow {
  return new ChatWindow({ ...options, nick: 'alice', config: undefined });
}

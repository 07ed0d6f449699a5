/** The real window, with a fake terminal and a fake client. */

import type { ClientEvent } from '../../../src/client/session/events';
import { Keyboard } from '../../../src/terminal/keyboard';
import { showWindow, type WindowClient } from '../../../src/terminal/window';
import { message, TIME } from '../client/events';

jest.mock('highlight.js/lib/core', () => {
  throw new Error('the window must start without the highlighter');
});
jest.mock('../../../src/terminal/keyboard');
jest.mock('../../../src/terminal/painter', () => ({
  multiplexerOf: () => undefined,
  takesLinks: () => false,
  notificationSequence: () => '',
  Painter: class {
    size = { columns: 80, rows: 24 };
    askBackground() {}
    forget() {}
    onResize() {}
    paint() {}
    write() {}
    destroy() {}
  },
}));

test('a window that gets the focus after an idle hour marks the next message as read', async () => {
  let now = TIME;
  let hear = (_: ClientEvent) => {};
  const client = {
    state: {},
    savedIn: '',
    markRead: jest.fn(),
    active() {},
    post() {},
    subscribe() {},
    sendQuery() {},
    dispose() {},
  };
  const ended = showWindow({
    nick: 'alice',
    room: 'lobby',
    greeting: [],
    wallMs: () => now,
    prefer: (preferences) => preferences,
    keepDrafts: () => '',
    connect: (onEvent) => {
      hear = onEvent;
      return client as unknown as WindowClient;
    },
  });
  const keyboard = jest.mocked(Keyboard).mock.lastCall?.[1];
  hear({ type: 'status', state: 'online', server: 1, reason: '' });
  keyboard?.onPaste('/msg bob');
  keyboard?.onKey({ name: 'return' });
  now += 3_600_000;
  keyboard?.onFocus(true);
  hear(message({ room: '@bob', index: 1 }));
  hear({ type: 'ended', status: 0 });
  await ended;
  expect(client.markRead).toHaveBeenCalledWith(expect.anything(), 1);
});

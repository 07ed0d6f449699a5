// The real window with a fake client, for the tests that the terminal is restored.
// Usage: window-program.js [never-ends POSTS [kept] | tidies FILE | echoes]
// Posts are confirmed at once; the first line names the process. "throw" and "reject" make the program fail. SIGUSR2
// delivers a message from another user.
'use strict';
const { writeFileSync } = require('node:fs');
require('../cli/typescript');
const { showWindow } = require('../../../src/terminal/window');
const { DEFAULT_PREFERENCES } = require('../../../src/config/preferences');

// The same handlers as in main.ts.
for (const failure of ['uncaughtException', 'unhandledRejection']) {
  process.once(failure, (error) => {
    process.stderr.write(`failed: ${error.message}\n`);
    process.exit(70);
  });
}

const [manner, file, kept] = process.argv.slice(2);
const unconfirmedMessages = manner === 'never-ends' ? Number(file ?? 2) : 0;
const session = 'aa';
process.stdout.on('error', (error) => {
  throw error;
});

const nick = 'alice';
const room = 'lobby';
const server = 1;

function connect(onEvent) {
  // Simulates the echo of a focus report that arrives before the terminal is in raw mode.
  if (manner === 'echoes') process.stdout.write('^[[I');
  let position = 0;
  const say = (text, seq, by = session) => {
    position += 1;
    const line = { position, room, index: position, round: position, nick, text, time: Date.now(), session: by, seq };
    onEvent({ type: 'message', ...line });
  };
  setImmediate(() => {
    onEvent({ type: 'welcome', session, server, nick, position, rooms: [] });
    onEvent({ type: 'status', state: 'online', server, reason: '' });
    say(`pid ${process.pid}.`, 0, 'bb');
  });
  process.on('SIGUSR2', () => say('said meanwhile', 0, 'bb'));
  let seq = 0;
  return {
    state: { unconfirmedMessages },
    savedIn: manner === 'never-ends' && kept === 'kept' ? 'outbox.json' : '',
    post(command, id) {
      seq += 1;
      if (command.type !== 'say') return;
      if (command.text === 'throw') throw new Error('on purpose');
      if (command.text === 'reject') void Promise.reject(new Error('on purpose'));
      const confirmed = { type: 'ack', id, seq, position: position + 1, round: position + 1 };
      setImmediate(() => {
        onEvent(confirmed);
        say(`${command.text} (said)`, confirmed.seq, 'bb');
      });
    },
    sendQuery() {},
    subscribe() {},
    markRead() {},
    typing() {},
    close() {
      if (manner !== 'never-ends') setImmediate(() => onEvent({ type: 'ended', status: 0 }));
    },
    active() {},
    dispose() {},
  };
}

const own = {
  prefer: (preferences, key, text) => ({ ...preferences, [key]: text }),
  keepDrafts: () => '',
};

const preferences = DEFAULT_PREFERENCES;
showWindow({ nick, room, greeting: [], preferences, wallMs: () => Date.now(), connect, ...own }).then(
  async (status) => {
    if (manner === 'tidies') {
      // Slow cleanup, as when `synod demo` stops its servers.
      await new Promise((resolve) => setTimeout(resolve, 500));
      writeFileSync(file, `${status}`);
    }
    process.exit(status);
  },
);

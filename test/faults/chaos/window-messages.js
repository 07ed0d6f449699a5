/** Preloaded into a terminal window (`node --require`). Appends each message that it receives to the file `lines` in its home folder. */
const { appendFileSync } = require('node:fs');
const session = require('../../support/jest/unbundled').moduleAt('client/session/client');

session.Client = class extends session.Client {
  constructor(options) {
    super({
      ...options,
      onEvent: (event) => {
        options.onEvent(event);
        if (event.type === 'message') appendFileSync(`${process.env.HOME}/lines`, `${event.text}\n`);
      },
    });
  }
};

/** Loaded before a window (`node --require`), it appends each message that the window is given to the file `lines` in its home. */
const { appendFileSync } = require('node:fs');
const session = require('../../support/jest/bundled').fileWith('Client');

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

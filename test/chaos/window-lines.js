/** Loaded before a window (`node --require`), it appends each line that the window is given to the file `lines` in its home. */
const { appendFileSync, readdirSync, readFileSync } = require('node:fs');
const path = require('node:path');

// The program is bundled, and the names of its files change.
const folder = path.join(__dirname, '../../dist/program');
const files = readdirSync(folder).map((name) => path.join(folder, name));
const session = require(
  files.find((file) => file.endsWith('.js') && /\bClient = class\b/.test(readFileSync(file, 'utf8'))),
);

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

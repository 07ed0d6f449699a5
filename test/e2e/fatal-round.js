/** Loaded before a command, it plants a bug: a round with the text `poison` throws, or with FATAL=kill ends the process. */
const Module = require('node:module');

const load = Module._load;
let isPlanted = false;

Module._load = function (...args) {
  const loaded = load.apply(this, args);
  if (isPlanted || !/[./]state$/.test(args[0]) || !loaded.ChatState) return loaded;
  isPlanted = true;
  const { apply } = loaded.ChatState.prototype;
  loaded.ChatState.prototype.apply = function (round, batch) {
    const applied = apply.call(this, round, batch);
    if (!applied.runs.some(({ texts }) => Buffer.from(texts.bytes).includes('poison'))) return applied;
    if (process.env.FATAL === 'kill') process.kill(process.pid, 'SIGKILL');
    throw new Error('a planted bug');
  };
  return loaded;
};

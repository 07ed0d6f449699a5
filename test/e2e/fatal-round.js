/** Preloaded into a command to plant a bug: applying a round with the text `poison` throws, or kills the process if FATAL=kill. */
const { ChatMachine } = require('../support/jest/unbundled').moduleAt('chat/machine');

const { apply } = ChatMachine.prototype;
ChatMachine.prototype.apply = function (round, batch) {
  const applied = apply.call(this, round, batch);
  if (!applied.runs.some(({ texts }) => Buffer.from(texts.bytes).includes('poison'))) return applied;
  if (process.env.FATAL === 'kill') process.kill(process.pid, 'SIGKILL');
  throw new Error('a planted bug');
};

/** Preloaded into a process (`node --require`). After SIGUSR2, the process reports a gigabyte more memory than it uses. */
const { memoryUsage } = process;
let more = 0;
process.on('SIGUSR2', () => {
  more = 2 ** 30;
});
process.memoryUsage = () => {
  const usage = memoryUsage();
  return { ...usage, rss: usage.rss + more };
};

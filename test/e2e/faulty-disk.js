/**
 * Preloaded into a server (`node --require`) to inject disk faults. Each journal write obeys the file FAULTY_DISK_FILE:
 * `slow 200` adds 200 ms, `fail CODE` writes nothing and fails with that error code, and anything else has no effect.
 * The file with the suffix `.syncs` counts the writes.
 */
const fs = require('node:fs');

const file = process.env.FAULTY_DISK_FILE;
const { open, writev } = fs;
const journals = new Set();

fs.open = instead(open, (path, ...rest) => {
  const opened = rest.pop();
  open(path, ...rest, (error, fd) => {
    if (/journal.\d+$/.test(path)) journals.add(fd);
    else journals.delete(fd);
    opened(error, fd);
  });
});

fs.writev = instead(writev, (fd, buffers, at, written) => {
  if (!journals.has(fd)) return writev(fd, buffers, at, written);
  const [what, value] = fs.readFileSync(file, 'utf8').trim().split(' ');
  const write = () => writev(fd, buffers, at, written);
  fs.appendFileSync(`${file}.syncs`, '.');
  if (what === 'slow') setTimeout(write, Number(value));
  else if (what === 'fail') written(Object.assign(new Error(value), { code: value }));
  else write();
});

/** Copies the properties of an `fs` function to the function that replaces it, because `util.promisify` depends on them. */
function instead(original, replacement) {
  return Object.defineProperties(replacement, Object.getOwnPropertyDescriptors(original));
}

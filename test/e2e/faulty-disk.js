/**
 * Loaded before a server (`node --require`), it makes its disk do what the file named by FAULTY_DISK_FILE says, from one
 * write of the journal to the next: `slow 200` takes so many milliseconds longer for each, `fail CODE` writes nothing and
 * fails with that code of the system, anything else is a disk as it is. The file with `.syncs` after its name counts writes.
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

/** With what `promisify` needs to know of the function. */
function instead(original, replacement) {
  return Object.defineProperties(replacement, Object.getOwnPropertyDescriptors(original));
}

import { processMark, stateOfProcess } from '../../../src/lib/processes';

const own = processMark(process.pid);

test.each([
  ['this process is running', own, 'runs'],
  ['the parent process is running', processMark(process.ppid), 'runs'],
  ['a process whose ID has been reused by another process is gone', own.replace(/\d+$/, '1'), 'gone'],
  ['a process whose ID is not in use is gone', own.replace(/-\d+-/, '-4194304999-'), 'gone'],
  ['the state of a process on another host, or from before the last boot, is unknown', 'abc-1-1', 'unknown'],
  ['a malformed process record counts as gone', 'x', 'gone'],
])('a recorded process ID and start time are classified as running, gone or unknown (%s)', (_, mark, state) => {
  expect(stateOfProcess(mark)).toBe(state);
});

import { processMark, stateOfProcess } from '../../../src/lib/processes';

const own = processMark(process.pid);

test.each([
  ['this process is reported as running', own, 'runs'],
  ['the parent process is reported as running', processMark(process.ppid), 'runs'],
  ['a process whose ID has been reused by another process is gone', own.replace(/\d+$/, '1'), 'gone'],
  ['a process whose ID is not in use is gone', own.replace(/-\d+-/, '-4194304999-'), 'gone'],
  ['a process on another host, or before the last boot, is unknown', 'abc-1-1', 'unknown'],
  ['a malformed process record counts as gone', 'x', 'gone'],
])('the check whether a recorded process is still alive finds that %s', (_, mark, state) => {
  expect(stateOfProcess(mark)).toBe(state);
});

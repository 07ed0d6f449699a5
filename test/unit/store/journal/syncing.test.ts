/** Checks the system calls that make a data folder durable. Crash tests cannot, because the page cache outlives a killed process. */
import fs from 'node:fs';
import path from 'node:path';
import { Folders, writeRounds } from './folders';

/** The system calls that have finished, each as `CALL PATH`. */
const mockCalls: string[] = [];

// folder-disk.ts takes its functions from node:fs when it is loaded, which is too early for `jest.spyOn`.
jest.mock('node:fs', () => {
  const real = jest.requireActual<typeof fs>('node:fs');
  const { promisify } = jest.requireActual<typeof import('node:util')>('node:util');
  const isDurable = (file: number) => {
    const [, flags = ''] = /flags:\s*(\d+)/.exec(real.readFileSync(`/proc/self/fdinfo/${file}`, 'utf8')) ?? [];
    return (Number.parseInt(flags, 8) & real.constants.O_DSYNC) !== 0;
  };
  const recorded = (call: (...args: never[]) => void, nameOf: (file: number) => string) =>
    Object.assign(call.bind(real), {
      [promisify.custom]: async (file: number, ...args: unknown[]) => {
        const result = await Reflect.apply(promisify(call), real, [file, ...args]);
        mockCalls.push(`${nameOf(file)} ${real.readlinkSync(`/proc/self/fd/${file}`)}`);
        return result;
      },
    });
  return {
    ...real,
    writev: recorded(real.writev, (file) => (isDurable(file) ? 'durable-write' : 'write')),
    fdatasync: recorded(real.fdatasync, () => 'sync'),
  };
});

const folders = new Folders();
afterAll(() => folders.remove());

// Folders are synced through the file handles of node:fs/promises.
beforeAll(async () => {
  const handle = await fs.promises.open(__dirname);
  const prototype: fs.promises.FileHandle = Object.getPrototypeOf(handle);
  await handle.close();
  const { sync } = prototype;
  jest.spyOn(prototype, 'sync').mockImplementation(async function (this: fs.promises.FileHandle) {
    await sync.call(this);
    mockCalls.push(`sync ${fs.readlinkSync(`/proc/self/fd/${this.fd}`)}`);
  });
});
afterAll(() => jest.restoreAllMocks());

/** Opens a new data folder. `callsIn` returns the system calls made since then in one of its subfolders, with relative paths. */
async function opened() {
  const folder = folders.next();
  const storage = await folders.open(folder);
  await storage.load();
  mockCalls.length = 0;
  const root = fs.realpathSync(folder) + path.sep;
  const callsIn = (name: string) =>
    mockCalls.filter((call) => call.includes(root + name)).map((call) => call.replace(root, ''));
  return { storage, callsIn };
}

const onLinux = process.platform === 'linux' ? test : test.skip;

onLinux(
  "a journal write completes only after the new file's folder is synced and the data is written with O_DSYNC",
  async () => {
    const { storage, callsIn } = await opened();
    const frame = 'durable-write journal/000000001';
    await writeRounds(storage, 0, 1);
    expect(callsIn('journal')).toEqual(['sync journal', frame]);
    await writeRounds(storage, 1, 2);
    expect(callsIn('journal')).toEqual(['sync journal', frame, frame]);
  },
);

onLinux('storing a history file completes only after the file and then its folder have been synced', async () => {
  const { storage, callsIn } = await opened();
  await storage.keep('history', 1, [Buffer.from('words')]);
  expect(callsIn('history').slice(-3)).toEqual([
    expect.stringMatching(/^write history\/./),
    expect.stringMatching(/^sync history\/./),
    'sync history',
  ]);
});

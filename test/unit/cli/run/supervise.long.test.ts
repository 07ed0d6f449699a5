import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { type IPty, spawn as spawnTerminal } from '@lydell/node-pty';
import { RestartPause } from '../../../../src/cli/common/supervise';
import { shellWord } from '../../../../src/lib/format';

const SUPERVISOR = path.join(__dirname, 'supervisor.js');
const CHILD = path.join(__dirname, 'supervised.js');
const SUPERVISE = [process.execPath, SUPERVISOR, process.execPath, CHILD];
const PATIENCE_MS = 30_000;

interface Event {
  readonly event: string;
  readonly pid: number;
}

/** A spawned process, with the events that its children print and the lines of its log. */
class Running {
  readonly events: Event[] = [];
  readonly log: string[] = [];
  readonly process: ChildProcess;
  readonly ended: Promise<number | null>;

  constructor(program: string, args: readonly string[], env: Record<string, string> = {}) {
    this.process = spawn(program, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      // Overrides `_`, which names the launching program, because the tests themselves may run under nohup.
      env: { ...process.env, _: program, ...env },
      // Gives the process its own process group, as a terminal would.
      detached: true,
    });
    this.ended = once(this.process, 'close').then(([status]) => status);
    const { stdout, stderr } = this.process;
    if (stdout) createInterface(stdout).on('line', (line) => this.events.push(JSON.parse(line)));
    if (stderr) createInterface(stderr).on('line', (line) => this.log.push(line));
  }

  named(event: string): readonly Event[] {
    return this.events.filter((each) => each.event === event);
  }

  /** Waits until a child has printed this event `time` times, and returns the process ID of that child. */
  async saying(event: string, time = 1): Promise<number> {
    await until(`${event} for the ${time}. time`, () => this.named(event).length >= time);
    return this.named(event)[time - 1]?.pid as number;
  }
}

async function until(what: string, holds: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + PATIENCE_MS;
  while (!holds()) {
    if (performance.now() > deadlineMs) throw new Error(`never: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

describe('the process supervisor', () => {
  const all: Running[] = [];
  const supervised = (args: readonly string[], env: Record<string, string> = {}) => {
    const one = new Running(process.execPath, [...SUPERVISE.slice(1), ...args], env);
    all.push(one);
    return one;
  };

  afterEach(async () => {
    for (const one of all.splice(0)) {
      one.process.kill('SIGKILL');
      await one.ended;
      for (const { pid } of one.events) if (isAlive(pid)) process.kill(pid, 'SIGKILL');
    }
  });

  it('restarts a killed child until the supervisor itself gets a signal', async () => {
    const one = supervised(['serve']);
    const first = await one.saying('ready');
    process.kill(first, 'SIGKILL');
    const second = await one.saying('ready', 2);
    expect(second).not.toBe(first);
    expect(one.log).toEqual(['synod supervise: the child: ended with SIGKILL; starting again in 250 ms']);
    one.process.kill('SIGTERM');
    expect(await one.ended).toBe(3);
    expect(one.named('SIGTERM').map(({ pid }) => pid)).toEqual([second]);
    expect(isAlive(second)).toBe(false);
  });

  it('keeps running if nobody reads its log any more', async () => {
    const one = supervised(['serve']);
    const first = await one.saying('ready');
    one.process.stderr?.destroy();
    process.kill(first, 'SIGKILL');
    process.kill(await one.saying('ready', 2), 'SIGKILL');
    await one.saying('ready', 3);
  });

  it('waits longer after each crash that comes soon after the start', async () => {
    const one = supervised(['exit', '1']);
    await one.saying('started', 3);
    await until('the third is told', () => one.log.length >= 3);
    one.process.kill('SIGTERM');
    expect(await one.ended).toBe(128 + 15);
    expect(one.log).toEqual(
      [250, 500, 1000].map((ms) => `synod supervise: the child: ended with 1; starting again in ${ms} ms`),
    );
    expect(one.named('started')).toHaveLength(3);
  });

  it.each([0, 2, 78])('passes on the exit status %d without a restart', async (status) => {
    const one = supervised(['exit', String(status)]);
    expect(await one.ended).toBe(status);
    expect(one.named('started')).toHaveLength(1);
    expect(one.log).toEqual([]);
  });

  it("exits instead of restarting its child if the child's server was removed from the configuration", async () => {
    const folder = mkdtempSync(path.join(tmpdir(), 'synod-supervise-'));
    const script = `cd '${folder}'; test -e ran && exit 0; touch ran; exit 79`;
    const one = new Running(process.execPath, [SUPERVISOR, '/bin/sh', '-c', script]);
    all.push(one);
    expect(await one.ended.finally(() => rmSync(folder, { recursive: true }))).toBe(79);
  });

  it('keeps restarting a child that exits with a configuration error, if the child has run before', async () => {
    const folder = mkdtempSync(path.join(tmpdir(), 'synod-supervise-'));
    try {
      const script = 'test -e ran && exit 78; touch ran; exit 1';
      const one = new Running(process.execPath, [SUPERVISOR, '/bin/sh', '-c', `cd '${folder}'; ${script}`]);
      all.push(one);
      await until('it is started again after 78', () => one.log.length >= 3);
      expect(one.log.slice(0, 3)).toEqual([
        'synod supervise: the child: ended with 1; starting again in 250 ms',
        'synod supervise: the child: ended with 78; starting again in 500 ms',
        'synod supervise: the child: ended with 78; starting again in 1000 ms',
      ]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it.each(['SIGINT', 'SIGTERM'] as const)('forwards a burst of %s only once', async (signal) => {
    const one = supervised(['serve']);
    await one.saying('ready');
    // A burst is realistic: the terminal signals the whole process group, foreman signals its child, and more signals may follow.
    process.kill(-(one.process.pid as number), signal);
    await one.saying(signal);
    one.process.kill(signal);
    one.process.kill('SIGTERM');
    expect(await one.ended).toBe(3);
    expect(one.events.filter(({ event }) => event.startsWith('SIG')).map(({ event }) => event)).toEqual([signal]);
  });

  it('leaves no child behind when it is killed', async () => {
    const one = supervised(['serve']);
    const child = await one.saying('ready');
    one.process.kill('SIGKILL');
    await until('the child has ended', () => !isAlive(child));
    await one.ended;
    expect(one.named('SIGTERM')).toHaveLength(1);
  });

  it('leaves no child behind when it is killed while the child starts', async () => {
    const one = supervised(['dawdle']);
    const child = await one.saying('started');
    one.process.kill('SIGKILL');
    await until('the child has ended', () => !isAlive(child));
  });

  it('exits with its child when a parent supervisor is killed', async () => {
    const outer = new Running(process.execPath, [...SUPERVISE.slice(1, 2), ...SUPERVISE, 'serve']);
    all.push(outer);
    const child = await outer.saying('ready');
    const inner = await outer.saying('supervising', 2);
    outer.process.kill('SIGKILL');
    await until('all have ended', () => !isAlive(inner) && !isAlive(child));
    expect(outer.named('SIGTERM')).toHaveLength(1);
  });

  it('ends when node-foreman has ended, for whatever reason', async () => {
    // The shell stands in for foreman. Without `wait`, the shell would replace itself with the supervisor.
    const foreman = new Running('/bin/sh', ['-c', '"$@" & wait', 'sh', ...SUPERVISE, 'serve'], {
      FOREMAN_WORKER_NAME: 'server1.1',
    });
    all.push(foreman);
    const child = await foreman.saying('ready');
    const supervisor = await foreman.saying('supervising');
    foreman.process.kill('SIGKILL');
    await until('all have ended', () => !isAlive(supervisor) && !isAlive(child));
    expect(foreman.named('SIGTERM')).toHaveLength(1);
  });

  it.each([
    ['success if the child stops at the signal', 'exec sleep 600', 'Exited Successfully'],
    [
      'a failure if the child fails while it stops',
      'trap "exit 3" INT; while :; do sleep 0.1; done',
      'Exited with exit code',
    ],
  ])('after Ctrl-C, lets node-foreman report %s', async (_, script, report) => {
    const folder = mkdtempSync(path.join(tmpdir(), 'synod-supervise-'));
    const line = [process.execPath, SUPERVISOR, '/bin/sh', '-c', script.replace(/exec|while/, 'echo waiting; $&')];
    writeFileSync(path.join(folder, 'Procfile'), `child: exec ${line.map(shellWord).join(' ')}\n`);
    const foreman = spawn(process.execPath, [require.resolve('foreman/nf.js'), 'start'], {
      cwd: folder,
      detached: true,
    });
    const closed = once(foreman, 'close');
    let output = '';
    for (const stream of [foreman.stdout, foreman.stderr]) stream.on('data', (text) => (output += text));
    await until('the child runs', () => output.includes('waiting')).finally(() =>
      process.kill(-(foreman.pid as number), 'SIGINT'),
    );
    await closed;
    rmSync(folder, { recursive: true });
    expect(output).toContain(report);
  });

  it("exits with the child's status if the same Ctrl-C arrives again after the child has ended", async () => {
    const supervisor = supervised([], { LATE_SIGNAL: 'SIGINT' });
    await supervisor.saying('ready');
    supervisor.process.kill('SIGINT');
    expect(await supervisor.ended).toBe(3);
  });

  it('ends without starting a child if foreman has already ended', async () => {
    const wait = `(echo '{"event":"waiting","pid":'$$'}'; sleep 0.3; exec "$@") & wait`;
    const foreman = new Running('/bin/sh', ['-c', wait, 'sh', ...SUPERVISE, 'serve'], { PS: 'server1.1' });
    all.push(foreman);
    await foreman.saying('waiting');
    foreman.process.kill('SIGKILL');
    const supervisor = await foreman.saying('supervising');
    await until('it has ended', () => !isAlive(supervisor));
    expect(foreman.named('started')).toEqual([]);
  });

  it("ignores foreman's environment variables if it leads its own process group", async () => {
    const one = supervised(['serve'], { PS: 'server1.1', FOREMAN_WORKER_NAME: 'server1.1' });
    await one.saying('ready');
  });

  it('forwards SIGHUP to its child as a reload, and keeps running', async () => {
    const one = supervised(['serve']);
    const child = await one.saying('ready');
    one.process.kill('SIGHUP');
    await one.saying('SIGHUP');
    one.process.kill('SIGTERM');
    expect(await one.saying('SIGTERM')).toBe(child);
  });

  it('treats SIGHUP as a reload while its terminal is open, and exits when the terminal closes', async () => {
    const log = path.join(mkdtempSync(path.join(tmpdir(), 'synod-')), 'log');
    const said = (event: string) => new RegExp(`"${event}","pid":(\\d+)`).exec(readFileSync(log, 'utf8'))?.[1];
    writeFileSync(log, '');
    const shell = spawnTerminal('bash', ['--norc', '-i'], {}) as IPty & { destroy(): void };
    shell.write(`${[...SUPERVISE, 'serve'].map(shellWord).join(' ')} > ${shellWord(log)} 2>&1\r`);
    await until('it runs', () => said('ready') !== undefined);
    process.kill(Number(said('supervising')), 'SIGHUP');
    await until('it reloads', () => said('SIGHUP') !== undefined);
    shell.destroy();
    await until('it has ended', () => said('SIGTERM') !== undefined && !isAlive(Number(said('supervising'))));
    rmSync(path.dirname(log), { recursive: true });
  });

  it('keeps running after its terminal closes if it was started in the background', async () => {
    const log = path.join(mkdtempSync(path.join(tmpdir(), 'synod-')), 'log');
    const said = (event: string) => new RegExp(`"${event}","pid":(\\d+)`).exec(readFileSync(log, 'utf8'))?.[1];
    writeFileSync(log, '');
    const shell = spawnTerminal('bash', ['--norc', '-i'], {});
    const ended = new Promise((resolve) => shell.onExit(resolve));
    shell.write(`${[...SUPERVISE, 'serve'].map(shellWord).join(' ')} > ${shellWord(log)} 2>&1 &\r`);
    await until('it runs', () => said('ready') !== undefined);
    // Simulates closing the terminal window, after which the shell signals its jobs.
    shell.kill('SIGHUP');
    await ended;
    await until('it takes that for a reload', () => said('SIGHUP') !== undefined);
    process.kill(Number(said('supervising')), 'SIGTERM');
    await until('it has ended', () => !isAlive(Number(said('supervising'))));
    expect(said('SIGTERM')).toBe(said('ready'));
    rmSync(path.dirname(log), { recursive: true });
  });

  it('says in one line that the program cannot be started', async () => {
    const one = new Running(process.execPath, [SUPERVISOR, '/nowhere/at/all']);
    all.push(one);
    expect(await one.ended).toBe(71);
    expect(one.log).toEqual(['synod supervise: cannot start /nowhere/at/all: spawn /nowhere/at/all ENOENT']);
  });
});

describe('the pause before a restart', () => {
  it('doubles up to a limit, and is short again after a child that ran for long', () => {
    const pause = new RestartPause();
    expect([0, 0, 0, 9999, 0, 0, 0].map((ranMs) => pause.after(ranMs))).toEqual([
      250, 500, 1000, 2000, 4000, 5000, 5000,
    ]);
    expect([10_000, 0, 0].map((ranMs) => pause.after(ranMs))).toEqual([250, 500, 1000]);
  });
});

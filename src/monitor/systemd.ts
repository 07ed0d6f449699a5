/**
 * Tells systemd that this process has started and how it is, and feeds its watchdog: sd_notify(3). The signs of life come from
 * the event loop, so they end when that is stuck.
 */
import { spawn } from 'node:child_process';
import type { Logger } from '../lib/log';
import type { Timers } from '../lib/machine';
import type { Health } from './metrics';

/** How often the state is told if there is no watchdog, milliseconds. */
const STATUS_MS = 10_000;
/** Signs of life within the time of the watchdog. */
const SIGNS = 4;
/**
 * Node has no datagram sockets for files, so systemd-notify sends. One small shell starts it each time, because forking a large
 * process would hold that up. The shell ends with its input, so with this process.
 */
const RELAY = 'while read -r sign state; do systemd-notify "$sign" "STATUS=$state"; done';

export type Notify = (sign: 'READY=1' | 'WATCHDOG=1', state: string) => void;

/**
 * Call this when the process has started. It does not wait for a majority, or starting the first server would never finish.
 * @param watchdogUs WATCHDOG_USEC
 */
export function keepNotifying(notify: Notify, health: () => Health, timers: Timers, watchdogUs = ''): void {
  notify('READY=1', health().state);
  timers.every(Math.min(Number(watchdogUs) / 1000 / SIGNS || STATUS_MS, STATUS_MS), () => {
    const { isAlive, state } = health();
    if (isAlive) notify('WATCHDOG=1', state);
  });
}

/** Sends to NOTIFY_SOCKET. The unit needs `NotifyAccess=all`. */
export function systemdNotify(log: Logger): Notify {
  const warn = (why: unknown) => log.warn(`cannot notify systemd: ${String(why).trim()}`);
  const relay = spawn('/bin/sh', ['-c', RELAY], { stdio: ['pipe', 'ignore', 'pipe'] });
  relay.on('error', warn);
  relay.stdin.on('error', warn);
  relay.stderr.once('data', warn);
  return (sign, state) => {
    if (relay.stdin.writableLength === 0) relay.stdin.write(`${sign} ${state}\n`);
  };
}

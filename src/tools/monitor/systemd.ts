/**
 * Reports readiness and status to systemd, and pings its watchdog: sd_notify(3). The pings come from the event loop, so they stop
 * when it is stuck.
 */
import { spawn } from 'node:child_process';
import type { Logger } from '../../lib/log';
import type { Timers } from '../../lib/machine';
import type { Health } from './metrics';

/** The interval between status updates to systemd. A watchdog with a short timeout makes them more frequent. */
const STATUS_MS = 10_000;
/** How many pings are sent per watchdog timeout. */
const PINGS_PER_TIMEOUT = 4;
/**
 * A shell loop that runs systemd-notify for each input line, because Node has no Unix datagram sockets. Forking from a small
 * shell avoids stalling this large process. The shell exits when this process does, since its input closes.
 */
const RELAY = 'while read -r sign state; do systemd-notify "$sign" "STATUS=$state"; done';

export type Notify = (sign: 'READY=1' | 'WATCHDOG=1', state: string) => void;

/**
 * Reports readiness, then pings the watchdog. Call it without waiting for a quorum: otherwise `systemctl start` would
 * hang on the first host.
 * @param watchdogUs the value of WATCHDOG_USEC
 */
export function keepNotifying(notify: Notify, health: () => Health, timers: Timers, watchdogUs = ''): void {
  notify('READY=1', health().state);
  const intervalMs = Math.min(Number(watchdogUs) / 1000 / PINGS_PER_TIMEOUT || STATUS_MS, STATUS_MS);
  timers.every(intervalMs, () => notify('WATCHDOG=1', health().state));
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

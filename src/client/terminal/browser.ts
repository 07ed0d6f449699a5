/** Opens a link in the person's browser. */
import { spawn } from 'node:child_process';

/** A program that fails in this time has not opened the link, milliseconds. */
const FAILS_MS = 3000;

/**
 * Tries the commands in `BROWSER`, then the system's own one.
 * @param address a link from `linksIn`
 * @param onDone gets what to tell the person: only the address if nothing opened it
 */
export function openInBrowser(address: string, env: NodeJS.ProcessEnv, onDone: (text: string) => void) {
  const { BROWSER = '' } = env;
  const own = BROWSER.split(':').map((command) => command.split(/\s+/).filter((word) => word !== ''));
  const commands = [...own.filter(({ length }) => length > 0), ['xdg-open'], ['open']].map((words) => {
    const isPlaced = words.some((word) => word.includes('%s'));
    return isPlaced ? words.map((word) => word.replaceAll('%s', () => address)) : [...words, address];
  });
  const next = () => {
    const [program, ...args] = commands.shift() ?? [];
    if (program === undefined) return onDone(address);
    // Without the terminal, which belongs to the window.
    const browser = spawn(program, args, { env, detached: true, stdio: 'ignore' });
    const onExit = (status: number | null) => status !== 0 && next();
    browser.on('error', next);
    browser.on('exit', onExit);
    browser.on('spawn', () => onDone(`opening ${address}`));
    setTimeout(() => browser.off('exit', onExit), FAILS_MS).unref();
    browser.unref();
  };
  next();
}

/** Opens a link in the person's browser. */
import { spawn } from 'node:child_process';

/** If a browser command exits with an error within this time, the next command is tried. */
const FAILURE_WINDOW_MS = 3000;

/**
 * Opens a URL with the commands in the environment variable `BROWSER`, falling back to `xdg-open` and `open`.
 * @param address a link that `linksIn` found in a message
 * @param onDone receives a notice for the user. If no command could open the URL, the notice is the URL itself.
 */
export function openInBrowser(address: string, env: NodeJS.ProcessEnv, onDone: (text: string) => void) {
  const { BROWSER = '' } = env;
  const configured = BROWSER.split(':').map((command) => command.split(/\s+/).filter((word) => word !== ''));
  const commands = [...configured.filter(({ length }) => length > 0), ['xdg-open'], ['open']].map((words) => {
    const isPlaced = words.some((word) => word.includes('%s'));
    return isPlaced ? words.map((word) => word.replaceAll('%s', () => address)) : [...words, address];
  });
  const next = () => {
    const [program, ...args] = commands.shift() ?? [];
    if (program === undefined) return onDone(address);
    // Run the browser detached and without standard streams, so that it cannot write over the chat window.
    const browser = spawn(program, args, { env, detached: true, stdio: 'ignore' });
    const onExit = (status: number | null) => status !== 0 && next();
    browser.on('error', next);
    browser.on('exit', onExit);
    browser.on('spawn', () => onDone(`opening ${address}`));
    setTimeout(() => browser.off('exit', onExit), FAILURE_WINDOW_MS).unref();
    browser.unref();
  };
  next();
}

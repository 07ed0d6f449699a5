/** The web app's entry point. It uses the same session and model as the terminal client, and renders with Preact. */

import { render } from 'preact';
import type { Greeting } from '../client/session/gateway-dealer';
import { linkParts } from '../lib/format';
import { App } from './app';
import { Chat } from './core/chat';
import { setFileCookie } from './core/file-login';
import { GatewayCheck, NO_WEBSOCKETS } from './core/gateway-check';
import { GatewaySockets } from './core/socket';
import { deviceKey, GREETING, isKeyNew, load, save, takeOutboxes } from './core/storage';
import { lazy } from './view/lazy';
import { CurrentChat } from './view/room-link';
import { Ending, Joining, Waiting } from './view/welcome';

/** The pause between renders, as a multiple of the last render's duration. It keeps typing responsive in a message flood. */
const PAUSE_FACTOR = 2;

const ProviderAnswer = lazy(async () => (await import('./sign-in/signed-out')).ProviderAnswer);
const JoinTeam = lazy(async () => (await import('./sign-in/join-team')).JoinTeam);

const wasHere = [GREETING, 'greeting'].some((name) => load(name) !== undefined);

let redraw: () => void = () => gateway.isBlocked && render(<Waiting text={NO_WEBSOCKETS} />, document.body);
/**
 * Detects a new version of the web app and blocked WebSockets. It is created before the chat starts, so that it also reloads a cached
 * invitation page when the network would serve something else, such as a proxy's login page.
 */
const gateway = new GatewayCheck(() => redraw());

async function start(getKey = deviceKey): Promise<void> {
  const greeted = Promise.withResolvers<Greeting>();
  const socket = new GatewaySockets((greeting) => {
    save(GREETING, greeting);
    greeted.resolve(greeting);
  }, gateway);
  try {
    const signer = await getKey();
    const outboxes = await takeOutboxes(signer, true);
    await setFileCookie(signer);
    // The gateway's greeting has the cluster's name and limits. Prefer the saved one, so that the app can start while offline.
    const greeting = load<Greeting>(GREETING) ?? (await greeted.promise);
    const app = () => (
      <CurrentChat.Provider value={chat}>
        <App chat={chat} gateway={gateway} />
      </CurrentChat.Provider>
    );
    redraw = throttled(() => render(app(), document.body));
    const chat = new Chat({ greeting, socket, signer, outboxes, onChange: redraw });
    gateway.saveForReload = () => chat.drafts.save() && !chat.hasUnsaved;
  } catch (error) {
    redraw = () => {};
    socket.close();
    render(<Ending text={(error as Error).message} />, document.body);
  }
}

/**
 * Returns the device key with which to accept an invitation link. If this browser has used the chat before, the key is
 * checked first, because it may be revoked and the storage may hold another person's data.
 */
async function keyForLink() {
  const signer = await deviceKey();
  return isKeyNew && !wasHere ? signer : (await import('./sign-in/attempt')).keyForSignIn();
}

/** Returns a function that schedules `draw`. All calls before it runs are coalesced into one render. */
function throttled(draw: () => void): () => void {
  let isDue = false;
  let nextRenderMs = 0;
  return () => {
    if (isDue) return;
    isDue = true;
    setTimeout(() => {
      isDue = false;
      const startMs = performance.now();
      draw();
      nextRenderMs = performance.now() + Math.min(100, PAUSE_FACTOR * (performance.now() - startMs));
    }, nextRenderMs - performance.now());
  };
}

addEventListener('hashchange', () => location.hash.startsWith('#join=') && location.reload());
// Start in a microtask. Chromium may capture a stack trace when a WebSocket is created. If that trace includes top-level code,
// Chromium parses the whole script twice more, which slows the page load.
queueMicrotask(() => {
  if (location.hash.startsWith('#sign-in=')) return render(<ProviderAnswer onSignedIn={start} />, document.body);
  if (!location.hash.startsWith('#join=')) return start();
  const link = linkParts(location.hash.slice(1));
  if (link.has('for')) return render(<JoinTeam code={link.get('join') ?? ''} />, document.body);
  const nick = link.get('nick') ?? '';
  const onJoin = () => {
    render(null, document.body);
    void start(keyForLink);
  };
  render(<Joining nick={nick} onJoin={onJoin} />, document.body);
});

// biome-ignore lint/complexity/noUselessEmptyExport: without it, esbuild bundles the app as CommonJS, which is larger
export {};

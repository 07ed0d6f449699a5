/** The clients' transport in a browser: WebSockets to the gateway that served the web app, or to that of another host. */

import { randomBytes } from '#crypto';
import type { AddressBook } from '../../client/session/balancers';
import { GatewayDealer, type GatewayOptions, type Greeting } from '../../client/session/gateway-dealer';
import type { DeviceKey } from '../../client/session/identity';
import { type Machine, systemClock, systemTimers } from '../../lib/machine';
import type { ClientTransport, Dealer, OnConnectionChange, OnFrames } from '../../protocol/transport/transport';
import { saveFileLogin } from './file-login';
import type { GatewayCheck } from './gateway-check';
import { GATEWAYS, GREETING, load, save } from './storage';

const OWN_URL = new URL('.', location.href).href;

/**
 * If the page's content security policy blocks a new host, the page is reloaded to get a newer policy, unless an
 * allowed host answers within this time.
 */
const RELOAD_AFTER_MS = 1000;

/**
 * A socket that receives nothing for this long is considered dead. A gateway sends a heartbeat every 15 s, and closes a socket that is
 * silent for 35 s.
 */
const DEAD_AFTER_MS = 40_000;

const machine: Machine = {
  clock: systemClock,
  pid: 0,
  randomBytes,
  timers: { ...systemTimers, soon: (act) => queueMicrotask(act) },
};

export class GatewaySockets implements ClientTransport {
  /** The URL fragment from which invitation links are built. */
  baseLink = '#';
  /**
   * The latest greeting from the gateway at this page's URL. Other hosts' greetings are not kept, because such a host
   * may have left the cluster.
   */
  greeting: Greeting | undefined;
  private balancerKey = '';
  private heardMs = 0;
  private readonly dealers = new Set<GatewayDealer>();
  /** The socket that connects while the web app loads its key. The first client takes it over. */
  private early: GatewayDealer | undefined;
  private readonly options: GatewayOptions;

  constructor(onGreeting: (greeting: Greeting) => void, check?: GatewayCheck) {
    const isOpen = () => [...this.dealers].some(({ isUp }) => isUp);
    this.options = {
      machine,
      deadAfterMs: DEAD_AFTER_MS,
      openSocket: (url, protocol) => new WebSocket(url, protocol),
      onBaseLink: (fragment) => {
        this.baseLink = fragment;
      },
      onGreeting: (greeting, url) => {
        this.balancerKey = greeting.balancerKey;
        check?.onOpened();
        if (url !== OWN_URL) return;
        this.greeting = greeting;
        onGreeting(greeting);
      },
      onFailed: () => void check?.onFailed(isOpen),
    };
    this.early = this.dial(OWN_URL, 'hello');
    this.reloadForNewHosts();
    // Reconnect at once after a network change, because open sockets are dead and closed ones need not wait to retry.
    addEventListener('online', () => {
      for (const dealer of [...this.dealers]) if (this.dealers.has(dealer)) dealer.connect();
    });
  }

  keyAt(): string {
    return this.balancerKey;
  }

  /**
   * Connects to a gateway. The first call reuses the socket that was opened at page load, so its `url` must be this page's own.
   */
  connectDealer(url: string, onFrames: OnFrames, onConnectionChange: OnConnectionChange): Dealer {
    const onHeard: OnFrames = (frames) => {
      this.heardMs = performance.now();
      return onFrames(frames);
    };
    const dealer = (this.early ?? this.dial(url)).listen(onHeard, onConnectionChange);
    this.early = undefined;
    return {
      send: (frames) => dealer.send(frames),
      // A login normally signs the gateway's URL, so that the gateway cannot replay it elsewhere. Omit the URL for the gateway that served
      // this page: its scripts can use the key anyway, and its URL may be an alias that the servers do not know.
      gateway: () => (dealer.url === OWN_URL ? undefined : dealer.gateway()),
      isOldGateway: () => dealer.isOldGateway(),
      close: () => {
        this.dealers.delete(dealer);
        dealer.close();
      },
    };
  }

  close(): void {
    for (const dealer of this.dealers) dealer.close();
    this.dealers.clear();
  }

  /**
   * Reloads the page if only hosts that were added after it loaded are reachable. The page's content security policy
   * blocks those, and the service worker can fetch the page again with the current list of hosts. Drafts and unsent
   * messages survive, because they are in storage.
   */
  private reloadForNewHosts(): void {
    const knownAtLoad = (load<string[]>(GATEWAYS) ?? []).map((url) => new URL(url).host);
    addEventListener('securitypolicyviolation', ({ blockedURI, timeStamp }) => {
      const isNewHost = blockedURI.startsWith('ws') && !knownAtLoad.includes(new URL(blockedURI).host);
      if (!isNewHost || !navigator.serviceWorker?.controller) return;
      setTimeout(() => this.heardMs < timeStamp && location.reload(), RELOAD_AFTER_MS);
    });
  }

  private dial(url: string, first?: 'hello'): GatewayDealer {
    const dealer = new GatewayDealer(url, this.options, first);
    this.dealers.add(dealer);
    return dealer;
  }
}

/** The options that all clients in this browser share. */
export function clientOptions(greeting: Greeting, transport: GatewaySockets, signer: DeviceKey) {
  return {
    endpoints: [OWN_URL],
    addressBook: addressBookOf(signer),
    cluster: greeting.cluster,
    nick: '',
    signer,
    device: deviceName(),
    baseLink: () => `${OWN_URL}${transport.baseLink}`,
    limits: greeting.limits,
    transport,
    transportHasHeartbeat: true,
    hidesHints: () => true,
    machine,
  };
}

/** The URLs of this page, of the chat and of its hosts. */
export function chatUrls(): readonly string[] {
  const others = [load<Greeting>(GREETING)?.url ?? [], load<string[]>(GATEWAYS) ?? []];
  return [location.origin + location.pathname, ...others.flat()];
}

function addressBookOf(signer: DeviceKey): AddressBook {
  return {
    all: () => [...new Set([OWN_URL, ...(load<string[]>(GATEWAYS) ?? [])])],
    learn: ({ gateways }) => {
      save(GATEWAYS, gateways);
      void saveFileLogin(signer, gateways);
    },
  };
}

/** A name such as `Firefox on Android`. Order matters: Edge's user agent contains "Chrome", and Chrome's contains "Safari". */
export function deviceName(): string {
  const first = (names: readonly string[]) => names.find((name) => navigator.userAgent.includes(name));
  const browser = first(['Edg', 'Firefox', 'FxiOS', 'CriOS', 'Chrome', 'Safari']) ?? 'browser';
  const system = first(['Android', 'iPhone', 'iPad', 'Mac', 'Windows', 'Linux']);
  return `${{ Edg: 'Edge', FxiOS: 'Firefox', CriOS: 'Chrome' }[browser] ?? browser}${system ? ` on ${system}` : ''}`;
}

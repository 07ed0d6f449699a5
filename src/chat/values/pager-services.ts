/**
 * The services that can ring a person's phone for a page. The configuration, the secrets, the doctor and the clients all derive from this
 * table, so a new service needs only its row here and its file in src/gateway/channels/pagers.
 */
import { type Of, oneOf } from '../../lib/schema';

export interface PagerServiceInfo {
  /** The service's name on screens. */
  readonly title: string;
  /** The file in the keys folder with which gateways authenticate to the service. */
  readonly secretFile: string;
  readonly isSecretOptional: boolean;
  /** The service's URL if the configuration gives none. */
  readonly defaultUrl?: string;
  /** What the service calls the address that a person enters. */
  readonly addressName: string;
  /** Matches the valid addresses, which have at most 64 units. */
  readonly addressPattern: RegExp;
  /** Whether any random word is an address, so that Synod can make one up. */
  readonly canMakeUpAddress: boolean;
  /** How many notifications a gateway sends to the service at the same time. */
  readonly maxInFlight: number;
  /** Tells a person which setting lets a page ring on a silenced phone. A sender cannot see that setting. */
  readonly phoneSetting: string;
}

/** The order of the rows gives the services' numbers in the log and on the wire, so only append to this table. */
const SERVICES = {
  ntfy: {
    title: 'ntfy',
    secretFile: 'ntfy.token',
    isSecretOptional: true,
    addressName: 'topic',
    addressPattern: /^[\w-]{1,64}$/,
    canMakeUpAddress: true,
    maxInFlight: 4,
    phoneSetting:
      'On Android, turn on "Keep alerting for highest priority" in the ntfy app, and keep the alarm volume up. On a muted iPhone, ntfy does not ring.',
  },
  pushover: {
    title: 'Pushover',
    secretFile: 'pushover.token',
    isSecretOptional: false,
    defaultUrl: 'https://api.pushover.net',
    addressName: 'user key',
    addressPattern: /^[A-Za-z\d]{30}$/,
    canMakeUpAddress: false,
    maxInFlight: 2,
    phoneSetting:
      'On an iPhone, turn on Critical Alerts for emergency priority in the Pushover app. On Android, let Pushover override Do Not Disturb.',
  },
  webhook: {
    title: 'Telephone or SMS',
    secretFile: 'pager-webhook.secret',
    isSecretOptional: false,
    addressName: 'phone number',
    // The operator's script gets this word from any member, so it has nothing that a shell or a URL would interpret.
    addressPattern: /^[\w+][\w+@.:-]{0,63}$/,
    canMakeUpAddress: false,
    maxInFlight: 4,
    phoneSetting:
      'Save the calling number as a contact, and let it ring in silent mode: Emergency Bypass on an iPhone, an exception from Do Not Disturb on Android.',
  },
} satisfies Record<string, PagerServiceInfo>;

export const PAGER_SERVICE_NAMES = Object.keys(SERVICES) as readonly (keyof typeof SERVICES)[];
export const PagerService = oneOf(PAGER_SERVICE_NAMES);
export type PagerService = Of<typeof PagerService>;

export const PAGER_SERVICES: Readonly<Record<PagerService, PagerServiceInfo>> = SERVICES;

/** What a file in the folder `pagers` implements. load-pager.ts makes a `Channel` of it. */
import type { Outcome as ChannelOutcome } from './channel';

export interface PageContent {
  readonly title: string;
  readonly text: string;
  readonly links: readonly { readonly title: string; readonly url: string }[];
  readonly url: string;
  readonly acknowledgeUrl: string;
}
export interface Outcome extends ChannelOutcome {
  readonly receipt?: string;
}
export interface Notification {
  readonly kind: 'page' | 'test' | 'dismissal';
  readonly address: string;
  readonly nick: string;
  readonly pageId: string;
  readonly stepId: string;
  readonly page?: PageContent | undefined;
}
export interface Channel {
  send(notification: Notification, signal: AbortSignal): Promise<Outcome>;
  check?(): Promise<string>;
  isAcknowledged?(receipt: string): Promise<boolean>;
}

export interface Outcome {
  readonly result: 'accepted' | 'retry' | 'rejected' | 'ended' | 'unavailable' | 'skipped';
  readonly detail: string;
  readonly receipt?: string;
}
export interface PageContent {
  readonly title: string;
  readonly text: string;
  readonly links: readonly { readonly title: string; readonly url: string }[];
  readonly url: string;
  readonly acknowledgeUrl: string;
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

/** Acts as the server and the gateway of an outbox for a `World`, so that tests can see what each channel is given. */

import type { CommandOf } from '../../../src/chat/api/commands';
import { hashOfCode } from '../../../src/chat/values/codes';
import { type AttemptResult, CHANNEL_NAMES, type ChannelName } from '../../../src/chat/values/outbox';
import type { PagerService } from '../../../src/chat/values/pager-services';
import { pageContentOf } from '../../../src/gateway/outbox/page-content';
import type { DueNotification, OutboxRequest } from '../../../src/protocol/wire/outbox';
import { Backlog } from '../../../src/server/outbox/backlog';
import { notificationOf } from '../../../src/server/outbox/notifications';
import { withEdits } from '../../../src/store/history/target-index';
import { GATEWAY } from '../chat/on-call';
import type { World } from '../chat/world';
import { must, staffed } from './staffed';

export const ADDRESSES = { ntfy: 'topic', pushover: 'u'.repeat(30), webhook: '+15550100' } as const;

export const MADE_UP_TOPIC = `synod-${'ab'.repeat(16)}`;

export const offer = (channel: ChannelName, problem = ''): CommandOf<'offer-channel'> => ({
  type: 'offer-channel',
  ...{ channel, problem },
});
export const setPager = (service: PagerService = 'ntfy', address: string = ADDRESSES[service]) =>
  ({ type: 'set-pager', service, address }) as const;

/** The poll of a gateway that has just started, and has nothing in flight. */
export const pollFor = (...channels: readonly ChannelName[]): OutboxRequest => ({
  type: 'outbox',
  ...{ id: 1, after: 0, channels, inFlight: [] },
});

/** Creates the chat of `staffed`, with a gateway that offers all channels. */
export function withChannels(): World {
  const world = staffed();
  must(world, GATEWAY, ...CHANNEL_NAMES.filter((one) => one !== 'web-push').map((one) => offer(one)));
  return world;
}

/** Returns what a gateway would be given for a channel now. */
export function dueBy({ state, runs, timeMs }: World, channel: ChannelName): readonly DueNotification[] {
  const messageAt = (position: number) => {
    const found = runs.filter((one) => one.position === position);
    return withEdits(
      found,
      runs.filter(({ room }) => room === found[0]?.room),
    )[0];
  };
  const { chosen } = new Backlog(channel, state).choose(state, timeMs, []);
  return chosen.flatMap((one) => notificationOf(state, one, messageAt, timeMs) ?? []);
}

export function reportOf(due: DueNotification, result: AttemptResult = 'accepted'): CommandOf<'report-attempt'> {
  const { channel, id, sent, ended, page } = due;
  const receipt = channel === 'pushover' && page ? { ...page, receipt: `receipt${sent[0]?.time}` } : undefined;
  return { type: 'report-attempt', channel, id, result, detail: `answers ${result}`, sent, ended, receipt };
}

/** The code that the gateway of these tests puts into a test page; '' if it needs none. */
export const codeOf = (due: DueNotification | undefined) => (due?.page?.needsCode ? `123 ${due.id}` : '');

/** Reports one attempt for each notification of a channel that is due. @returns these notifications */
export function sendBy(world: World, channel: ChannelName, result?: AttemptResult): readonly DueNotification[] {
  const due = dueBy(world, channel);
  for (const one of due) {
    if (codeOf(one)) must(world, GATEWAY, { type: 'pager-code', id: one.id, hash: hashOfCode(codeOf(one)) });
    must(world, GATEWAY, reportOf(one, result));
  }
  return due;
}

/** Lists the kind and the recipient of each notification, as in `page to bob`. */
export const listed = (due: readonly DueNotification[]) => due.map(({ kind, nick }) => `${kind} to ${nick}`);

/** The command that the link of a notification causes. */
export function linkOf(due: DueNotification | undefined): CommandOf<'acknowledge-page'> {
  const { method = 0, room = 0, index = 0, revision = 0, log } = due?.page ?? {};
  return { type: 'acknowledge-page', method, room, index, revision, log };
}

/** The command with which a person enters the code of a test page. */
export const confirming = (due: DueNotification | undefined) => ({ type: 'confirm-pager', code: codeOf(due) }) as const;

export function contentOf(due: DueNotification | undefined) {
  return (
    due?.page &&
    pageContentOf(
      { ...due, code: codeOf(due) },
      due.page,
      'https://chat.example.org/',
      'https://chat.example.org/ack/TOKEN',
    )
  );
}

/** Sets up a pager, enters the code of its test page, and lets that be withdrawn. */
export function addPager(world: World, session: string, service: PagerService = 'ntfy', address?: string): World {
  must(world, session, setPager(service, address));
  must(world, session, confirming(sendBy(world, service).at(-1)));
  sendBy(world, service);
  return world;
}

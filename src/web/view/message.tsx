/** Renders one row of a room or a thread: a message, a pending or failed post, or an event. */

import type { VNode } from 'preact';
import { useContext } from 'preact/hooks';
import type { MessageEvent } from '../../client/session/events';
import { eventText } from '../../client/text/events';
import { folded } from '../../client/text/folding';
import { linkTo } from '../../client/text/history-location';
import { blocksOf } from '../../client/text/markdown';
import { nameOf, withEventNames } from '../../client/text/names';
import { plainQuotation } from '../../client/text/quotation';
import { type Ignored, isIgnored } from '../../client/text/relevance';
import { sanitize, sanitizeLine } from '../../client/text/sanitize';
import { toDate } from '../../lib/format';
import { isTextOnly, type OpenAlert } from '../../ui/cards';
import { withoutFailed } from '../../ui/echoes';
import { noEffects } from '../../ui/effects';
import { answeredBy } from '../../ui/message-changes';
import type { ChatModel } from '../../ui/model';
import type { DisplayedMessage, Echo, FailedEntry, RoomEntry } from '../../ui/room-model';
import { changeCurrent } from '../../ui/rooms';
import { continuesRun, type Item, isPost, type Post } from '../../ui/runs';
import type { Chat } from '../core/chat';
import type { Pane } from '../core/drafts';
import { Icon } from '../core/icon';
import { sentence } from '../core/notice-text';
import { Avatar, Nick, Profiles } from './avatar';
import { Badges, MessageButton } from './badges';
import { timeOf } from './day';
import { FileView } from './files';
import { type cardViews, loadCardViews } from './lazy-cards';
import { Blocks, withLinks } from './markdown';
import { showThread, Toolbar } from './message-menu';
import { Pure } from './pure';
import { UrgentState } from './urgent';

const ONLY_EMOJI = /^(?:\p{Extended_Pictographic}|\p{Emoji_Modifier}|\u200d|\ufe0f){1,8}$/u;

interface Props {
  readonly chat: Chat;
  readonly entry: RoomEntry;
  /** Whether the message shares the heading (author and time) of the previous one. */
  readonly isContinued: boolean;
  readonly isUnfolded: boolean;
  readonly ownNick: string;
  /** The ignored people. Passed only so that a change re-renders the row's quote and reactions. */
  readonly ignored: Ignored;
  /** The message that this one replies to, if it is loaded. */
  readonly answered: MessageEvent | undefined;
  /**
   * The loaded previews of linked messages. It is false if this message links to none, so that loading a preview does not re-render it.
   */
  readonly linked: Chat['model']['linked'] | false;
  readonly pane: Pane;
  readonly cardViews: typeof cardViews;
  readonly openAlert: OpenAlert | undefined;
  /** Changes whenever the row's relative times are to be drawn again: "Today", or the duration of an open alert. */
  readonly tick: number | string;
}

/** One row. Its toolbar is rendered only while it is hovered (`isHovered`), because a toolbar for every row would be expensive. */
export class EntryView extends Pure<Props, { isHovered: boolean }> {
  private readonly onPointer = ({ type, pointerType }: PointerEvent) =>
    this.setState({ isHovered: type === 'pointerenter' && pointerType !== 'touch' });

  render({ chat, entry, isContinued, ownNick, answered, isUnfolded, pane, cardViews, openAlert, linked }: Props) {
    if (entry.type === 'failed') return <Failed chat={chat} pane={pane} entry={entry} />;
    if (entry.type !== 'message' && entry.type !== 'past') return <EventRow entry={entry} />;
    const message = entry.type === 'message' ? entry : undefined;
    const hasCards = entry.alert || entry.cards?.some((card) => !isTextOnly(card));
    if (hasCards || linked) loadCardViews(chat);
    const Cards = hasCards && cardViews?.CardsView;
    const when = timeOf(entry.time);
    const link = message && `#${linkTo(message.room, message.position, ownNick)}`;
    const time = link ? (
      <a class="time" tabIndex={-1} title={toDate(entry.time).toLocaleString()} href={link}>
        {when}
      </a>
    ) : (
      <span class="time">{when}</span>
    );
    return (
      <article
        class={`room-entry ${entry.type}${isContinued ? '' : ' first'}`}
        tabIndex={-1}
        aria-label={`${sanitize(nameOf(chat.model.profiles, entry))}, ${timeOf(entry.time)}`}
        data-index={message?.index}
        onPointerEnter={this.onPointer}
        onPointerLeave={this.onPointer}
      >
        {message?.target && !isContinued && (
          <Quote chat={chat} target={message.target} answered={answered} onClick={() => showThread(chat, message)} />
        )}
        {isContinued ? time : <Heading chat={chat} message={entry} time={time} />}
        {Cards ? (
          <Cards {...{ chat, pane, isUnfolded, openAlert }} message={entry} />
        ) : (
          <Text message={entry} isUnfolded={isUnfolded} />
        )}
        {message?.file && <FileView chat={chat} message={message} file={message.file} />}
        {message && !Cards && <MessageButton chat={chat} pane={pane} message={message} isUnfolded={isUnfolded} />}
        {message && linked && cardViews && <cardViews.LinkedMessages chat={chat} message={message} />}
        {!(Cards && entry.alert) && (
          <UrgentState
            chat={chat}
            message={entry}
            which={message && { room: chat.model.current.name, index: message.index }}
          />
        )}
        {message && <Badges chat={chat} message={message} pane={pane} />}
        {message && this.state.isHovered && <Toolbar chat={chat} message={message} />}
      </article>
    );
  }
}

/** Whether a message shares the heading of the previous one. Failed posts and urgent messages always have their own. */
export function sharesHeading({ time, profiles }: ChatModel, before: Item | undefined, item: Item): boolean {
  if (!before || !isPost(before) || !isPost(item) || before.target !== item.target) return false;
  // Consecutive alerts share a heading however far apart they are, because each card shows its own time and status.
  if (before.alert && item.alert) return continuesRun(before, item, time, profiles, Number.POSITIVE_INFINITY);
  const standsAlone = (one: Post) => one.urgent || one.urgency || 'reason' in one;
  return !standsAlone(before) && !standsAlone(item) && continuesRun(before, item, time, profiles);
}

/** The local echo of the user's own message, with a clock icon until it is committed. Other messages have no status icon. */
export function EchoView(props: { chat: Chat; echo: Echo; before: RoomEntry | Echo | undefined; pane: Pane }) {
  const { chat, echo, before, pane } = props;
  const { id, state, target } = echo;
  const { current } = chat.modelOf(pane);
  const isContinued = sharesHeading(chat.model, before, echo);
  const cancel = () => chat.execute({ type: 'cancel', id });
  return (
    <div class={`room-entry echo${isContinued ? '' : ' first'}`}>
      {target && target !== current.root && !isContinued && (
        <Quote chat={chat} target={target} answered={answeredBy(current, echo)} />
      )}
      {!isContinued && <Heading chat={chat} message={echo} />}
      <Text message={echo} />
      <UrgentState chat={chat} message={echo} />
      {state !== 'committed' && (
        <span class="mark" title={state === 'sent' ? 'Sending…' : 'Waiting for a connection'}>
          <Icon name="clock" label={state} />
          {state === 'queued' && (
            <button type="button" class="link" onClick={cancel}>
              Cancel
            </button>
          )}
        </span>
      )}
    </div>
  );
}

function Failed({ chat, pane, entry }: { chat: Chat; pane: Pane; entry: FailedEntry }) {
  const retry = () => {
    const { failed } = chat.modelOf(pane).current;
    chat.run({ type: 'retry', which: String(failed.length - failed.indexOf(entry)) }, pane);
  };
  const discard = () =>
    chat.actIn(pane, (model) => noEffects(changeCurrent(model, (room) => withoutFailed(room, [entry]))));
  return (
    <div class="room-entry failed first">
      <Heading chat={chat} message={entry} />
      <Text message={entry} />
      <p class="reason">
        <Icon name="alert" label="failed" /> {sanitize(sentence(entry.reason))}{' '}
        <button type="button" class="link" onClick={retry}>
          Try again
        </button>{' '}
        <button type="button" class="link" onClick={discard}>
          Discard
        </button>
      </p>
    </div>
  );
}

function EventRow({ entry }: { entry: Exclude<RoomEntry, { type: 'message' | 'past' | 'failed' }> }) {
  const profiles = useContext(Profiles);
  const event = entry.type === 'room-event' ? withEventNames(profiles, entry) : entry;
  const text = event.type === 'room-event' ? eventText(event) : event.text;
  const nick = event.type === 'room-event' && text.startsWith(event.nick) ? event.nick : '';
  return (
    <p class={`room-entry event-row ${entry.type}`}>
      <span class="time">{timeOf(entry.time)}</span>
      <Nick of={{ nick }} />
      {withLinks(text.slice(nick.length))}
    </p>
  );
}

function Heading({ chat, message, time }: { chat: Chat; message: DisplayedMessage; time?: VNode }) {
  return (
    <div class="head">
      <button type="button" class="author" tabIndex={-1} onClick={() => chat.show({ person: message.author ?? 0 })}>
        <Avatar of={message} bot={message.bot} />
        <Nick of={message} bot={message.bot} />
      </button>{' '}
      {time}
    </div>
  );
}

function Quote(props: Pick<Props, 'chat' | 'answered'> & { target: number; onClick?: () => void }) {
  const { chat, target, answered, onClick } = props;
  const isKnown = answered && !isIgnored(chat.model.settings.ignored, answered);
  const profiles = useContext(Profiles);
  const text = isKnown && plainQuotation({ profiles }, target, answered).slice(nameOf(profiles, answered).length + 2);
  return (
    <button type="button" class="quote" tabIndex={-1} title="Show the thread" onClick={onClick}>
      <span class="truncated">
        <Nick of={isKnown ? answered : ''} /> <bdi>{text ? sanitizeLine(text) : 'An earlier message'}</bdi>
      </span>
    </button>
  );
}

function Text({ message, isUnfolded }: { message: DisplayedMessage; isUnfolded?: boolean }) {
  const { action, notice, edited, deleted, file } = message;
  // Replace an invitation's text, which names the command to type. The web app shows a Join button instead.
  const text = 'invitation' in message ? `invites you to #${message.invitation}` : message.text;
  if (deleted) return <p class="text deleted">This message was deleted.</p>;
  if (text === file?.name) return null;
  const style = action ? ' action' : notice ? ' muted' : ONLY_EMOJI.test(text) ? ' emoji' : '';
  const shown = (isUnfolded ? undefined : folded(text)?.start) ?? text;
  return (
    <div class={`text${style}`}>
      {action && [<Nick of={message} />, ' ']}
      <Blocks blocks={blocksOf(shown, message.mentions, message.groups, !message.bot)} />
      {edited && <small> (edited)</small>}
    </div>
  );
}

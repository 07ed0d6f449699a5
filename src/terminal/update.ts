/**
 * The window's reducer: takes a state and an event, and returns a new state and effects. Pure. Session events go to the
 * chat model, and user input goes to `on-key.ts` and `on-mouse.ts`. `screen.ts` renders the resulting state as rows.
 */

import type { ClientEvent } from '../client/session/events';
import { nameOf, whoOf } from '../client/text/names';
import { formatTyping } from '../ui/attention';
import { prefetchNames } from '../ui/completion';
import { andThen, noEffects } from '../ui/effects';
import { updateLinked } from '../ui/linked-messages';
import { answeredBy, changesOf } from '../ui/message-changes';
import type { ChatModel } from '../ui/model';
import { onEvent } from '../ui/on-event';
import { onPreferenceSet, type PreferenceResult } from '../ui/preferences';
import { notice, roomOf } from '../ui/rooms';
import { afterChange, type Opening, onFocus, opening } from '../ui/update';
import { type EditedDraft, onEditedDraft, onKey, onPaste } from './on-key';
import { onMouse } from './on-mouse';
import { type Remembered, withoutLostRooms, withRemembered } from './remembered-rooms';
import type { Key, Mouse } from './state/keys';
import { onOnCallEvent } from './state/on-call';
import { type DemoPanel, focusOf, type Size, type WindowState, type WindowUpdated } from './state/state';
import { hasConnectionProblem } from './view/status';
import { CLUSTER_PANE_ID, EMPTY_PANE, onClusterAnswer, queryCluster } from './widgets/cluster-pane';
import { endEditsOfClosedRooms, updateEdits } from './widgets/edit-mode';
import { inFocus, revealReply, revealUnfolded, visibleIn, withChat, withNotice } from './widgets/model-adapter';
import { dropOldNotices, isTimeoutRunning, revealNewNotice, tickNotices } from './widgets/notices';
import { keepSelection, openInbox } from './widgets/overlay';
import { onFilesListed } from './widgets/suggestions';
import { onListing, onLookup } from './widgets/switcher';

export type WindowEvent =
  | { readonly type: 'client'; readonly event: ClientEvent }
  | { readonly type: 'key'; readonly key: Key }
  | { readonly type: 'mouse'; readonly mouse: Mouse }
  | { readonly type: 'paste'; readonly text: string }
  /** The result of an effect `edit-draft`. */
  | ({ readonly type: 'draft-edited' } & EditedDraft)
  | { readonly type: 'files-listed'; readonly path: string; readonly names: readonly string[] }
  | { readonly type: 'profiles'; readonly profiles: ChatModel['profiles'] }
  | { readonly type: 'resize'; readonly size: Size }
  | { readonly type: 'background'; readonly isLight: boolean }
  /** Sent every `POLL_MS` while the cluster pane is open. */
  | { readonly type: 'poll'; readonly demo?: DemoPanel | undefined }
  /** Sent once a second. */
  | { readonly type: 'tick' }
  /** The terminal got or lost the focus. */
  | { readonly type: 'focus'; readonly focused: boolean }
  /** The result of an effect `set-preference`. */
  | { readonly type: 'preference-set'; readonly key: string; readonly result: PreferenceResult }
  /** A notice from the code that performs effects, such as a failure to save a file. */
  | { readonly type: 'notice'; readonly text: string };

export type WindowOpening = Opening &
  Pick<WindowState, 'isRehearsal'> & { readonly remembered?: Remembered | undefined };

export function openWindow(options: WindowOpening, size: Size, time: number): WindowUpdated {
  const { remembered } = options;
  const opened = andThen(opening(options, time), (chat) =>
    noEffects(remembered ? withRemembered(chat, remembered) : chat),
  );
  const state: WindowState = {
    chat: opened.model,
    size,
    editors: new Map(),
    edits: [],
    sentEdits: [],
    cut: '',
    overlay: undefined,
    foundAt: 0,
    noticeTicks: 0,
    bareRoom: undefined,
    cluster: options.startsCluster ? EMPTY_PANE : undefined,
    quitWarned: false,
    isRehearsal: options.isRehearsal,
  };
  return withChat(state, opened);
}

export function update(before: WindowState, event: WindowEvent, time: number): WindowUpdated {
  const inputAt = INPUTS.has(event.type) || (event.type === 'focus' && event.focused) ? time : before.chat.inputAt;
  const now = { ...before, chat: { ...before.chat, time, inputAt } };
  const cause = event.type === 'client' ? event.event : undefined;
  const settled = andThen(handle(now, event), (changed) => {
    const hasMoved = INPUTS.has(event.type) && changed.chat.current.key !== before.chat.current.key;
    const tidied = hasMoved
      ? { ...changed, chat: dropOldNotices(before.chat, { ...changed.chat, confirmation: undefined }) }
      : changed;
    const handled = revealUnfolded(before.chat, revealReply(before.chat, endEditsOfClosedRooms(tidied)));
    const isOver = handled.overlay?.type === 'search' && !handled.chat.search;
    const state = isOver ? { ...handled, overlay: undefined } : keepSelection(before, handled);
    const chat = withCoverage(state);
    const after = afterChange(before.chat, chat, visibleIn(state), cause);
    const shown = withChat(state, after);
    if (!after.effects.some(({ type }) => type === 'reveal')) return shown;
    // The room has just scrolled to its first unread message, so tell the model again which messages are visible.
    return andThen(shown, (next) => withChat(next, afterChange(after.model, next.chat, visibleIn(next), cause)));
  });
  const updated = andThen(settled, (state) => withChat(state, updateLinked(state.chat, cause)));
  if (event.type === 'key') prefetchNames({ ...updated.model.chat, current: focusOf(updated.model.chat) });
  return { ...updated, model: revealNewNotice(before.chat, updated.model) };
}

const INPUTS: ReadonlySet<WindowEvent['type']> = new Set(['key', 'mouse', 'paste', 'draft-edited']);
const LISTS = ['inbox', 'pins', 'search', 'pagers', 'on-call'] as const;

/**
 * Tells the model whether the room and the thread are covered by something else, so that their new messages stay
 * unread. A room also counts as covered while one of its threads is open beside it.
 */
function withCoverage({ chat, overlay, bareRoom }: WindowState): ChatModel {
  const isThreadCovered = overlay !== undefined || bareRoom !== undefined;
  const covered = isThreadCovered || chat.wantedThread !== undefined || chat.thread?.key === chat.current.key;
  const list = LISTS.find((one) => one === overlay?.type);
  return list === chat.list && covered === chat.covered && isThreadCovered === chat.isThreadCovered
    ? chat
    : { ...chat, covered, isThreadCovered, list };
}

/** Whether time alone can change the screen. An idle window gets no ticks, so that it is not redrawn every second. */
export function needsTick(state: WindowState): boolean {
  const { chat } = state;
  if (isTimeoutRunning(state)) return true;
  // Updates of a thread's read marker are rate-limited, so a tick is needed to send one that was held back.
  if (chat.thread && (chat.thread.readThrough ?? 0) > chat.thread.marked.index) return true;
  if (chat.reach.some(({ changedAt }) => changedAt !== undefined)) return true;
  // Ticks update how long an alert has been firing, and refresh the previews of linked messages.
  if (chat.openAlerts.length + chat.linked.length > 0) return true;
  return hasConnectionProblem(chat) || chat.list === 'inbox' || chat.list === 'on-call' || formatTyping(chat) !== '';
}

function handle(state: WindowState, event: WindowEvent): WindowUpdated {
  const { chat } = state;
  switch (event.type) {
    case 'client':
      return (
        onOnCallEvent(state, event.event) ??
        onLookup(state, event.event) ??
        onListing(state, event.event) ??
        onClientEvent(updateEdits(state, event.event), event.event)
      );
    case 'key':
      return onKey(state, event.key);
    case 'mouse':
      return onMouse(state, event.mouse);
    case 'paste':
      return onPaste(state, event.text);
    case 'draft-edited':
      return onEditedDraft(state, event);
    case 'files-listed':
      return inFocus(state, (focused) => onFilesListed(focused, event.path, event.names));
    case 'profiles':
      return noEffects({ ...state, chat: { ...chat, profiles: event.profiles } });
    case 'resize':
      return noEffects({ ...state, size: event.size });
    case 'background':
      return noEffects({ ...state, background: event.isLight ? 'light' : 'dark' });
    case 'poll':
      return queryCluster({ ...state, demo: event.demo });
    case 'tick':
      return noEffects(tickNotices(state));
    case 'focus':
      return withChat(state, onFocus(chat, event.focused));
    case 'preference-set':
      return withChat(state, onPreferenceSet(chat, event.key, event.result));
    case 'notice':
      return withNotice(state, event.text);
  }
}

/** Passes a session event to the chat model. A cluster report instead goes to the cluster pane (F2). */
function onClientEvent(state: WindowState, event: ClientEvent): WindowUpdated {
  const { chat } = state;
  if (event.type === 'cluster' || (event.type === 'error' && event.id === CLUSTER_PANE_ID))
    return noEffects(onClusterAnswer(state, event));
  const { model, effects } = onEvent(chat, event);
  if (event.type === 'inbox' && !('purpose' in event)) return noEffects(openInbox({ ...state, chat: model }));
  if (event.type === 'welcome' && chat.session === '')
    return withChat(state, { model: withoutLostRooms(model), effects });
  const hint = keyHint(model, event);
  return withChat(forgetDeleted(state, model, event), {
    model: hint ? notice(model, hint) : model,
    effects,
  });
}

/** A notice that names the key with which the user can act on an event; undefined if there is no such key. */
function keyHint(chat: ChatModel, event: ClientEvent): string | undefined {
  if (event.type === 'answer' && event.what === 'absent' && chat.outsiders)
    return `Alt-V adds ${chat.outsiders.people.map((one) => nameOf(chat.profiles, { ...one, ...whoOf(one) })).join(', ')}`;
  return undefined;
}

/**
 * Removes a deleted message from the copy view (F3). If the message was the user's own, the room's input history is
 * cleared too, because it still contains the text.
 */
function forgetDeleted(state: WindowState, after: ChatModel, event: ClientEvent): WindowState {
  const { chat, bareRoom } = state;
  const isEdit = event.type === 'room-event' && event.event === 'edit';
  const isOutdated =
    bareRoom && !isEdit && focusOf(after) !== focusOf(chat) && changesOf(chat, event).some((one) => one.removesText);
  const next = isOutdated ? { ...state, bareRoom: focusOf(after) } : state;
  if (event.type !== 'room-event' || event.event !== 'delete') return next;
  const editors = new Map(state.editors);
  for (const room of [roomOf(chat, event), chat.thread])
    if (room && answeredBy(room, event)?.author === chat.person) editors.delete(room.draftId);
  return { ...next, editors };
}

/**
 * While the user types, checks which of the addressed people would not be notified, and fetches the groups that can be
 * mentioned. Only the mentioned names are sent to the servers, never the draft. Pure.
 */

import { queryOf } from '../chat/api/queries';
import { findMentions, leadingName, mentionedName } from '../chat/values/mentions';
import { fold, isConversation } from '../chat/values/names';
import type { Action } from '../client/commands/actions';
import { parseInput } from '../client/commands/input';
import type { AnswerEvent, ClientEvent } from '../client/session/events';
import { answerLines } from '../client/text/events';
import { isSendableName } from '../config/client-limits';
import { andThen, noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import type { ChatModel, Reach } from './model';
import type { RoomModel } from './room-model';
import { changeCurrent, findRoom, isUpToDate, notice } from './rooms';

/** The names of a draft are checked once they have stayed the same for this long, in milliseconds. */
const DEBOUNCE_MS = 400;
/**
 * An answer older than this is fetched again, but only when the draft next changes, so an abandoned draft causes no
 * queries.
 */
const STALE_MS = 30_000;

/** Sets whether the next message in the current room or thread is urgent. */
export function setUrgent(model: ChatModel, isUrgent: boolean): ChatModel {
  return changeCurrent(model, (room) => ({ ...room, isUrgent }));
}

/** Makes a plain message urgent if the user has switched that on. */
export function withUrgency({ isUrgent }: RoomModel, action: Action): Action {
  if (!isUrgent || action.type !== 'command' || action.command.type !== 'say') return action;
  return { ...action, command: { ...action.command, kind: 'urgent' } };
}

/** The room and the names that a message addresses; undefined if the action does not post a message. */
export function addresseesOf(model: ChatModel, action: Action): Reach['args'] {
  if (action.type !== 'command' || action.command.type !== 'say') return undefined;
  const { room, text, kind } = action.command;
  // A first word with a colon is ordinary text, unless it names a member.
  const leading = leadingName(text);
  const isMember = findRoom(model, room)?.people.some(({ name }) => fold(name) === fold(leading ?? ''));
  const names = findMentions(text, () => 1)
    .mentions.filter(({ person, from }) => person > 0 && (from > 0 || !leading || isMember))
    .map((one) => mentionedName(text, one).replace(/[._-]+$/, ''))
    .filter((name) => isSendableName(name) && fold(name) !== fold(model.nick));
  return { room, nicks: [...new Set(names)].sort(), urgent: kind === 'urgent' };
}

export function pagesNobody(args: Reach['args']): boolean {
  return args?.urgent === true && args.nicks.length === 0 && !isConversation(args.room);
}

/** Keeps `reach` and `groups` current for the drafts of the room and of its open thread. */
export function checkDrafts(model: ChatModel): Updated {
  const rooms = [model.current, model.thread ?? []].flat().filter(({ draft }) => draft !== '');
  if (rooms.length + model.reach.length === 0) return noEffects(model);
  const checked = rooms.map((room) => queryIfDue(model, reachOf(model, room)));
  const next = { ...model, reach: checked.map((one) => one.model) };
  const isMentioning = next.reach.some(
    ({ draft }) => /[@＠]|^\/(group|schedule|cover) /.test(draft) && !model.reach.some((old) => old.draft === draft),
  );
  const updated = { model: next, effects: checked.flatMap(({ effects }) => effects) };
  return isMentioning ? andThen(updated, fetchGroups) : updated;
}

function reachOf(model: ChatModel, room: RoomModel): Reach {
  const { draftId, draft, isUrgent } = room;
  const old = model.reach.find((one) => one.draftId === draftId);
  if (old?.draft === draft && old.isUrgent === isUrgent) return old;
  const args = addresseesOf(model, withUrgency(room, parseInput(draft, room.name, 'window')));
  const fresh = { draftId, draft, isUrgent, args, rows: [], unknown: [] };
  if (!args || (args.nicks.length === 0 && !isConversation(args.room))) return fresh;
  if (!old || JSON.stringify(old.args) !== JSON.stringify(args))
    // The old rows stay until the answer comes, so that the notes do not flicker.
    return { ...fresh, rows: old?.rows ?? [], changedAt: model.time };
  const isStale = old.answeredAt !== undefined && Math.abs(model.time - old.answeredAt) >= STALE_MS;
  return { ...old, draft, isUrgent, ...(isStale && { changedAt: 0 }) };
}

function queryIfDue(model: ChatModel, reach: Reach): Updated<Reach> {
  const { args, changedAt } = reach;
  if (!args || changedAt === undefined || Math.abs(model.time - changedAt) < DEBOUNCE_MS || !isUpToDate(model))
    return noEffects(reach);
  const { room, nicks, urgent } = args;
  // For an urgent message, also check for unknown names, because a typo would leave somebody unpaged.
  const queries = [
    queryOf('unreachable', args),
    ...(urgent && !isConversation(room) ? [queryOf('absent', { room, nicks })] : []),
  ];
  return {
    model: { ...reach, changedAt: undefined, answeredAt: undefined },
    effects: queries.map((query) => queryFor({ type: 'reach', args }, query)),
  };
}

/** Stores the answer to a draft's check. A failed query shows no error, and is not retried for the same names. */
export function onReach(model: ChatModel, { args }: PurposeOf<'reach'>, event: ClientEvent): ChatModel {
  const answered = (reach: Reach): Reach => {
    if (event.type !== 'answer') return { ...reach, rows: [] };
    if (event.what === 'unreachable') return { ...reach, rows: event.rows, answeredAt: model.time };
    if (event.what !== 'absent') return reach;
    return { ...reach, unknown: event.rows.flatMap(({ why, typed = '' }) => (why === 'unknown' ? typed : [])) };
  };
  return { ...model, reach: model.reach.map((reach) => (reach.args === args ? answered(reach) : reach)) };
}

/** The warnings about whom the current draft would not reach. They contain untrusted text. */
export function reachNotes({ reach, current }: ChatModel): readonly string[] {
  const { args, rows = [], unknown = [] } = reach.find(({ draftId }) => draftId === current.draftId) ?? {};
  if (pagesNobody(args)) return ['This urgent message would page nobody. Mention a person or a group.'];
  const lines = args ? answerLines({ type: 'answer', what: 'unreachable', args, rows }) : [];
  return [...unknown.map((name) => `@${name} is no username or group.`), ...lines.map((line) => `${line}.`)];
}

/** Tells the user whom their message has not reached, unless a note said so while they wrote it. */
export function onUnreachable(model: ChatModel, event: AnswerEvent<'unreachable'>): ChatModel {
  const told = new Set(model.entered?.unreachable.map((row) => JSON.stringify(row)));
  const rows = event.rows.filter((row) => !told.has(JSON.stringify(row)));
  return notice(model, ...answerLines({ ...event, rows }));
}

function fetchGroups(model: ChatModel): Updated {
  if (Math.abs(model.time - model.groupsAt) < STALE_MS || !isUpToDate(model)) return noEffects(model);
  return { model: { ...model, groupsAt: model.time }, effects: [queryFor({ type: 'groups' }, queryOf('groups'))] };
}

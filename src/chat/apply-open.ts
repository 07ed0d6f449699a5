/** Opens sessions: for people whom the log knows, for new ones, and for devices that somebody has invited. */
import type { Application } from './apply';
import { refuseAccess } from './checks';
import { claimNick, refuseNick } from './claims';
import type { Open } from './commands';
import type { Refusal } from './events';
import { madeUpKey, moveRulings } from './forgetting';
import type { PersonKey } from './ids';
import { fold, nickName } from './names';
import { type EditablePerson, hasDevice, newPerson } from './people';
import { newSession, SESSION_GONE, type Session } from './sessions';
import type { ChatState } from './state';

/** The first characters of an attachment's name identify the server process. */
const PROCESS_CHARS = 8;

const PUT_BACK: Refusal = {
  code: 'log-put-back',
  message: 'the servers were put back to an older copy of the log; later lines are lost',
};

export function applyOpen(application: Application, open: Open): void {
  const { state, opened, steady } = application;
  const { session: id, server, attachment, nick, resume } = open;
  // Its server proposes it again.
  if (!application.work.admits(state.personOf(open.key))) return;
  state.beginEpoch(attachment.slice(0, PROCESS_CHARS));
  const before = state.position;
  const refusal = hasSeenMore(state, open) ? PUT_BACK : refuseOpen(application, open);
  if (refusal) {
    opened.push({ session: id, server, attachment, position: before, nick, refusal });
    // The client cannot go on with this session, and will open another one.
    if (refusal === PUT_BACK && isOwn(state.sessions.get(id), open)) application.end(state.edit(id), PUT_BACK);
    return;
  }
  const known = state.sessions.get(id);
  const person = known ? state.editPerson(known.person) : personFor(application, open);
  if (!known) {
    const last = isFull(state, person.key) ? longestOffline(state, person.key) : undefined;
    if (last) application.end(state.edit(last.id));
    const { key: device } = open;
    const read = open.position || before;
    state.addSession(newSession({ id, person: person.key, device, since: before, read, lastActive: steady }));
  }
  const session = state.edit(id);
  session.server = server;
  session.attachment = attachment;
  session.lastActive = steady;
  session.read = Math.max(session.read, open.position);
  application.comeOnline(session);
  forgetPast(state, person);
  // If a client repeats the `open` of a new session, it did not get the first answer. It still needs all events since then.
  opened.push({ session: id, server, attachment, nick, position: resume ? before : session.since });
}

/** Whether the client has seen events, or outcomes of its own commands, that this log does not have. */
function hasSeenMore({ sessions, epochs, position }: ChatState, open: Open): boolean {
  const session = sessions.get(open.session);
  return !epochs.has(open, position) || (isOwn(session, open) && session.lastSeq < open.settled);
}

/** A session's id is derived from the device's key, so only somebody who searched very long for a collision has another key. */
function isOwn(session: Session | undefined, { key }: Open): session is Session {
  return session?.device === key;
}

function refuseOpen({ state, steady }: Application, open: Open): Refusal | undefined {
  const { session: id, key, code, nick, named, resume } = open;
  const session = state.sessions.get(id);
  const owner = state.personOf(key);
  const known = state.people.get(owner);
  // A device that has used its code may repeat it.
  const isIn = code === '' || (known !== undefined && hasDevice(known, key));
  const host = state.invitedBy(code, steady) ?? (isIn ? owner : undefined);
  if (host === undefined)
    return { code: 'bad-code', message: 'the code is wrong or too old; /devices add gives a new one' };
  if (known && host !== owner) {
    const message = `this device belongs to ${known.nick}; with --nick and your nick it gets another key for you`;
    return { code: 'other-person', message };
  }
  const isNamed = !named || code !== '' || state.claims.of(nick)?.key === host;
  const otherPerson: Refusal = { code: 'other-person', message: `this device belongs to ${state.nickOf(host)}` };
  if (known && code === '' && !hasDevice(known, key)) {
    if (!isNamed) return otherPerson;
    return { code: 'device-removed', message: `${known.nick} has removed this device; /devices add lets it in again` };
  }
  const isGuest = state.people.get(host)?.guest ?? open.guest;
  const refusal = refuseAccess(state, host, isGuest);
  if (refusal) return refusal;
  if (session ? !isOwn(session, open) : resume || state.hasEnded(id)) return SESSION_GONE;
  if (session) return undefined;
  const full = (isGuest ? refuseGuest(state, host) : undefined) ?? refuseSession(state, host);
  if (full) return full;
  if (!state.people.has(host)) return refuseNick(state, nick, host);
  return isNamed ? undefined : otherPerson;
}

/** Anybody can be many guests, so they get no session or nick once half of all are taken. */
function refuseGuest({ people, sessions, claims, limits }: ChatState, key: PersonKey): Refusal | undefined {
  const message = 'the cluster is too full for guests; an operator can raise limits.clients';
  if (!people.has(key) && claims.size >= limits.nicks / 2) return { code: 'too-many-nicks', message };
  return sessions.size >= limits.sessions / 2 ? { code: 'too-many-sessions', message } : undefined;
}

/** Refuses another session if the cluster or the person has as many as allowed. */
function refuseSession(state: ChatState, person: PersonKey): Refusal | undefined {
  const { sessions, permissions, limits } = state;
  // Operators and listed people can always get in, even if somebody fills the cluster.
  if (sessions.size >= limits.sessions && !permissions.isListed(person)) {
    return { code: 'too-many-sessions', message: `the cluster is full: it allows ${limits.sessions} sessions` };
  }
  if (!isFull(state, person) || longestOffline(state, person)) return undefined;
  const message = `you have ${limits.sessionsPerPerson} sessions, the most allowed; close one first`;
  return { code: 'too-many-sessions', message };
}

/** Whether the person has as many sessions as allowed. */
function isFull(state: ChatState, person: PersonKey): boolean {
  return !state.permissions.isUnlimited(person) && state.sessionsOf(person).length >= state.limits.sessionsPerPerson;
}

/** The person's session that has been offline for longest; undefined: all are online. */
function longestOffline(state: ChatState, person: PersonKey): Session | undefined {
  const offline = state.sessionsOf(person).filter(({ online }) => !online);
  return offline.reduce<Session | undefined>((found, session) => {
    return found && found.lastActive <= session.lastActive ? found : session;
  }, undefined);
}

/** The person who opens a new session, with the device. A new person gets the nick that they ask for. */
function personFor(application: Application, open: Open): EditablePerson {
  const { state, round, time, steady } = application;
  const { key, code } = open;
  const device = { key, name: open.device, since: time };
  let owner = state.invitedBy(code, steady) ?? state.personOf(key);
  const nick = nickName(open.nick, state.limits) ?? '';
  if (!state.people.has(owner)) {
    if (open.guest) {
      owner = madeUpKey('guest', open.session, round, state.position);
      moveRulings(state, key, owner);
    }
    claimNick(application, owner, nick);
    state.addPerson({ ...newPerson(device, nick, open.guest), key: owner });
  }
  const person = state.editPerson(owner);
  if (!hasDevice(person, key)) state.addDevice(person, device);
  // Somebody who was invited may ask for a nick that is not theirs, and keeps that of the person.
  if (open.named && state.claims.of(nick)?.key === owner && fold(nick) !== fold(person.nick)) {
    claimNick(application, owner, nick);
    const { runs, work } = application;
    const first = runs.length;
    application.rename(person, nick);
    work.charge(owner, runs, first);
  }
  return person;
}

/** Drops memberships that ended before anything that a client of the person still has to read. */
function forgetPast(state: ChatState, person: EditablePerson): void {
  const read = state.sessionsOf(person.key).reduce((least, session) => Math.min(least, session.read), state.position);
  if (person.past.some(({ to }) => to <= read)) person.past = person.past.filter(({ to }) => to > read);
}

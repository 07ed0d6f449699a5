/** What holds after each round of any log that began with an operator. Found from people and rooms, not from the tables of the state. */
import { isReader } from '../../src/chat/ids';
import { AUDIT_ROOM, fold, isConversation, skeletonsOf } from '../../src/chat/names';
import type { ChatState } from '../../src/chat/state';

/** What does not hold, a line each. */
export function brokenPromises(state: ChatState): readonly string[] {
  const broken: string[] = [];
  const promise = (holds: unknown, what: string) => holds || broken.push(what);
  const taken = new Set<string>();
  const once = (what: string) => {
    promise(!taken.has(what), `${what} is there twice`);
    taken.add(what);
  };
  const people = [...state.people.values()];
  const operators = people.filter((one) => one.role === 'operator' && one.state === 'active');
  promise(operators.length > 0 && operators.length === state.operators.size, 'there is an operator');
  for (const { key, nick, state: now, devices, revoked, rooms, code } of people) {
    for (const skeleton of new Set(skeletonsOf(nick))) once(`a nick like ${skeleton}`);
    promise(state.nicks.holderOf(nick) === key, `the nick ${nick} leads to its person`);
    for (const device of [...devices.map((one) => one.key), ...revoked]) {
      once(`the device ${device}`);
      promise(state.personOf(device) === key, `the device ${device} leads to ${nick}`);
    }
    for (const { name } of devices) once(`the device ${name} of ${nick}`);
    promise(now === 'active' || devices.length === 0, `${nick}, who is ${now}, has no device`);
    promise(now !== 'active' || devices.length + revoked.length > 0, `${nick} has had a device`);
    if (now === 'removed') promise(!code && rooms.size + state.linksOf(key).length === 0, `${nick} has nothing left`);
  }
  for (const { id, person, device } of state.sessions.values()) {
    const isOwn = state.people.get(person)?.devices.some(({ key }) => key === device);
    promise(isOwn || isReader(person), `session ${id} is of a device of its person`);
  }
  for (const { key, name, formerNames, isDeleted } of state.roomsByKey.values()) {
    if (isDeleted || isConversation(key) || key === AUDIT_ROOM) continue;
    for (const one of [name, ...formerNames.filter(({ isHeld }) => isHeld).map((former) => former.name)]) {
      once(`#${fold(one)}`);
      promise(state.roomNamed(one)?.key === key, `#${one} leads to its room`);
    }
  }
  return broken;
}

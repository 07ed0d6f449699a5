/** Turns the answers to `/rooms`, `/names` and `/devices` into choices for the switcher. Pure. */

import type { Profile } from '../../chat/features/profiles/profiles';
import { roomLabel } from '../../chat/values/names';
import { queryRows } from '../../client/commands/actions';
import type { AnswerEvent } from '../../client/session/events';
import { answerLines, botMark } from '../../client/text/events';
import { counted } from '../../lib/format';
import { noEffects } from '../../ui/effects';
import type { ChatModel } from '../../ui/model';
import { findRoom, notice } from '../../ui/rooms';
import { type Choice, choiceToRun, switchTo } from './actions';

const noteOf = (...parts: readonly unknown[]) => parts.filter(Boolean).join(' · ');

/** @returns no choices for an answer that is not such a list */
export function choicesIn(chat: ChatModel, answer: AnswerEvent, profiles: readonly Profile[] = []): readonly Choice[] {
  if (answer.what === 'archived' || (answer.what === 'rooms' && !answer.args.room))
    return answer.rows.map(({ name, members, topic, private: isPrivate }) => ({
      label: roomLabel(name),
      note: noteOf(counted(members, 'member'), isPrivate && 'private', !findRoom(chat, name) && 'not joined', topic),
      act: switchTo(name),
    }));
  if (answer.what === 'names') {
    const byPerson = new Map(profiles.map((one) => [one.person, one]));
    return answer.rows.map((row) => {
      const { name, title, guest = row.guest } = byPerson.get(row.person) ?? {};
      const note = noteOf(
        guest && 'guest',
        row.anonymous && 'anonymous',
        !row.online && 'offline',
        name,
        title,
        row.away,
      );
      return { label: (row.moderator ? '@' : '') + row.name + botMark(row), note, act: switchTo(`@${row.name}`) };
    });
  }
  if (answer.what !== 'devices') return [];
  const [, ...lines] = answerLines(answer).map((line) => line.trim());
  const devices = answer.rows.map(({ id, suspended }, at) => {
    const details = [
      lines[at],
      !answer.args.removed && suspended && `/devices resume ${id} lets it back in`,
      !answer.args.removed && `/devices remove ${id} signs it out`,
      `/devices stolen ${id} ends all that was made with it`,
    ];
    const act = (now: ChatModel) => noEffects(notice(now, details.filter(Boolean).join('\n')));
    return { label: lines[at] ?? '', note: '', act };
  });
  const recent = choiceToRun('Recently added, with invitations and bots', queryRows('additions'), '/devices recent');
  return answer.args.removed ? devices : [...devices, recent];
}

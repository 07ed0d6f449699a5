/** The topic of a room. */
import { text } from '../../../lib/schema';
import { event, feature, type Result, roomChange } from '../../rules/feature';
import { refuseInRoom, refuseMuted, requireModerator } from '../../rules/preconditions';
import { TOPIC } from '../../state/erasure';
import { refuseNote } from '../../values/text';

const setTopic = roomChange('topic', { text }, (request, { text }, room): Result => {
  const { state, person, actor } = request;
  const refusal = refuseNote(text, state.limits) ?? refuseMuted(state, person.key);
  if (refusal) return refusal;
  const blocked = requireModerator(state, room, actor, 'set-topic') ?? refuseInRoom(state, room, actor);
  if (blocked) return blocked;
  if (room.topic !== '') {
    const position = state.position + 1;
    state.unerased.addReplaced({
      room: room.key,
      index: TOPIC,
      position,
      latest: position,
      by: 0,
      text: '',
      details: '',
    });
  }
  room.topic = text;
  return request.emit(room, { kind: 'topic', text });
}).publish('set the topic of a room, and erase the previous one; an empty text removes it');

const topicSet = event('topic', {
  format: ({ nick, text }) => (text === '' ? `${nick} removed the topic` : `${nick} set the topic: ${text}`),
});

export const topic = feature({ commands: [setTopic], events: [topicSet], access: { guests: ['topic'] } });

import { idOfMessage } from '../../../src/gateway/irc/ids';
import { commandOf } from '../../../src/gateway/irc/tag-messages';

const ofLobby = idOfMessage({ room: 'Lobby' }, 5);

test.each([
  ['lobby', ofLobby, 'react'],
  ['@bob', idOfMessage({ room: '@bob', conversation: 2 ** 52 - 1 }, 5), 'react'],
  ['attic', ofLobby, 'tags'],
  ['@bob', ofLobby, 'tags'],
  ['lobby', `${ofLobby}-9`, 'tags'],
  ['lobby', 'abc-5', 'tags'],
])('a reaction needs a valid message ID of its room: in %s, %s becomes the command %s', (room, id, type) => {
  expect(commandOf(room, { '+reply': id, '+draft/react': 'yes' }).type).toBe(type);
});

import { idOfMessage } from '../../../../src/gateway/irc/ids';
import { commandOf } from '../../../../src/gateway/irc/tag-messages';

const ofLobby = idOfMessage({ room: 'Lobby' }, 5);

test.each([
  ['lobby', ofLobby, 'react'],
  ['@bob', idOfMessage({ room: '@bob', roomId: 2 ** 52 - 1 }, 5), 'react'],
  ['attic', ofLobby, 'tags'],
  ['@bob', ofLobby, 'tags'],
  ['lobby', `${ofLobby}-9`, 'tags'],
  ['lobby', 'abc-5', 'tags'],
])(
  'an IRC reaction tag becomes a reaction only if it names a valid message ID of the same room (room: %s, message ID: %s, resulting command: %s)',
  (room, id, type) => {
    expect(commandOf(room, { '+reply': id, '+draft/react': 'yes' }).type).toBe(type);
  },
);

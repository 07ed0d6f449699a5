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
  'IRC tags become a reaction only with a valid message ID of their room (room %s, ID %s, command: %s)',
  (room, id, type) => {
    expect(commandOf(room, { '+reply': id, '+draft/react': 'yes' }).type).toBe(type);
  },
);

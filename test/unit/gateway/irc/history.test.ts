/** Tests which messages each subcommand of IRC's CHATHISTORY selects. */

import { ChatSession } from '../../../../src/client/session/chat-session';
import { MAX_ROOMS } from '../../../../src/gateway/irc/commands/rooms';
import { WorkBudgets } from '../../../../src/gateway/sessions/work-budgets';
import { runs, withGateway } from '../test-gateway';

test('CHATHISTORY accepts ranges by message ID or by time, and BETWEEN returns the messages closest to its first bound if there are more than the limit', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    await ann.does(
      'CAP REQ :batch echo-message message-tags server-time draft/chathistory',
      'CAP END',
      ...enter('ann'),
    );
    const ids: string[] = [];
    for (let at = 0; at < 8; at += 1)
      ids.push(/msgid=[^; ]+/.exec(String(await ann.does(`PRIVMSG ${room} :${at}`)))![0]);
    const early = 'timestamp=2000-01-01T00:00:00.000Z';
    const late = 'timestamp=2200-01-01T00:00:00.000Z';
    const selected = async (verb: string, ...params: unknown[]) => {
      const lines = await ann.does(`CHATHISTORY ${verb} ${room} ${params.join(' ')}`);
      return lines.flatMap((line) => / PRIVMSG \S+ :(.*)/.exec(line)?.[1] ?? []).join('');
    };
    expect(await selected('LATEST', '*', 3)).toBe('567');
    expect(await selected('LATEST', ids[5], 3)).toBe('67');
    expect(await selected('BEFORE', ids[5], 3)).toBe('234');
    expect(await selected('BEFORE', late, 2)).toBe('67');
    expect(await selected('AFTER', ids[1], 3)).toBe('234');
    expect(await selected('AFTER', early, 2)).toBe('01');
    expect(await selected('AROUND', ids[4], 3)).toBe('345');
    expect(await selected('BETWEEN', ids[1], ids[6], 3)).toBe('234');
    expect(await selected('BETWEEN', ids[6], ids[1], 3)).toBe('345');
    expect(await selected('BETWEEN', ids[2], ids[2], 3)).toBe('');
    expect(await selected('BETWEEN', early, ids[2], 9)).toBe('01');
    expect(await selected('BETWEEN', late, early, 2)).toBe('67');
  }));

test('CHATHISTORY TARGETS lists a group conversation only once', () =>
  withGateway(async (gateway, enter) => {
    for (const nick of ['bob', 'cy']) await gateway.client().does(...enter(nick));
    const ann = gateway.client();
    const group = `#bob${runs}+cy${runs}`;
    await ann.does(...enter('ann'), `JOIN ${group}`, `PRIVMSG ${group} :hello`);
    const lines = await ann.does('CHATHISTORY TARGETS timestamp=2000-01-01 timestamp=2200-01-01 9');
    expect(lines.filter((line) => line.includes(group))).toHaveLength(1);
  }));

test('CHATHISTORY TARGETS works with more conversations than a client may have pending queries, and other lists that are too long get the IRC error 416', () =>
  withGateway(async (gateway, enter) => {
    for (const nick of ['bob', 'cy']) await gateway.client().does(...enter(nick));
    const ann = gateway.client();
    await ann.does(...enter('ann'), `PRIVMSG bob${runs},cy${runs} :hello`);
    const nicks = [`bob${runs}`, ...Array.from({ length: 260 }, (_, at) => `gone${at}`), `cy${runs}`];
    const rows = nicks.map((nick) => ({ name: `@${nick}`, messages: 1 }));
    const query = jest.spyOn(ChatSession.prototype, 'sendQuery');
    query.mockResolvedValueOnce({ type: 'answer', what: 'conversations', args: {}, rows });
    const lines = await ann.does('CHATHISTORY TARGETS timestamp=2000-01-01 timestamp=2200-01-01 9');
    expect(lines.filter((line) => /TARGETS (bob|cy)/.test(line))).toHaveLength(2);
    for (const command of ['LIST', 'NAMES', 'WHO', 'LUSERS']) {
      query.mockResolvedValueOnce({ type: 'error', code: 'too-many-rows', message: 'too many' });
      expect((await ann.does(command))[0]).toContain(` 416 ann${runs} ${command} :too many`);
    }
    query.mockRestore();
  }));

test("LIST counts the worst-case cost of its filters against the user's rate limit", () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    await ann.does(...enter('ann'));
    const charge = jest.spyOn(WorkBudgets.prototype, 'wait');
    await ann.does('LIST #*a*b*');
    expect(charge.mock.calls[0]?.[1]).toBeGreaterThanOrEqual('#*a*b*'.length * room.slice(1).length);
    charge.mockRestore();
  }));

test('the IRC command LIST accepts only a limited number of filters, because each filter is tried on every room', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    await ann.does(...enter('ann'));
    const numerics = async (others: number) =>
      (await ann.does(`LIST ${'x,'.repeat(others)}${room.toUpperCase()}`)).map((line) => line.split(' ')[1]);
    expect(await numerics(MAX_ROOMS - 1)).toEqual(['322', '323']);
    expect(await numerics(MAX_ROOMS)).toEqual(['407', '323']);
  }));

import { jsonFormat } from '../../../../src/terminal/headless/formats';
import { inboxEvent, message } from '../events';

test('--json prints the inbox as five lists, with the oldest mention first', () => {
  const first = message({ index: 1 });
  const second = message({ index: 2 });
  const third = message({ index: 3 });
  const lists = {
    urgent: [],
    conversations: [
      { room: '@bob', unread: 2, last: first },
      { room: '@carol', unread: 999, capped: true },
    ],
    messages: [first, { ...second, unread: true }],
    threads: [{ room: 'lobby', root: first, unread: 4 }],
    later: [
      { ...third, unread: true, remindAt: 0 },
      { ...first, remindAt: 5000 },
    ],
  } as const;
  const printed = jsonFormat.show({ ...inboxEvent(lists), id: 'a' }, 'alice');
  expect(printed).toBe(`${JSON.stringify({ type: 'inbox', ...lists, id: 'a' })}\n`);
});

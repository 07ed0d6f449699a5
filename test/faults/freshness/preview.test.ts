/** A real client reads a public room without joining it. */

import type { Command } from '../../../src/chat/api/commands';
import type { ListedMessage } from '../../../src/client/session/events';
import { setDraft } from '../../../src/ui/drafts';
import { goToMessage } from '../../../src/ui/goto';
import { inboxItems } from '../../../src/ui/inbox';
import { messageAt } from '../../../src/ui/messages';
import { isJoined } from '../../../src/ui/room';
import { findRoom } from '../../../src/ui/rooms';
import { enter, run } from '../../../src/ui/run-command';
import { FIRST_ADMIN } from '../simulator/config';
import { planOf } from '../simulator/plan';
import { PushRun } from '../simulator/push-run';
import { LIMITS, say } from './scene';
import { Window } from './window';

test('a search result in a room that the user has not joined opens a live preview, which closes if the user switches rooms or loses access; posting in it joins the room', async () => {
  const sim = new PushRun(1, { ...planOf(1, { servers: 1, kinds: [] }), balancers: 1 }, LIMITS);
  sim.cluster.checksRounds = false;
  const ann = sim.enter('ann', FIRST_ADMIN.number);
  const annDoes = (...commands: Command[]) => sim.settled(Promise.all(commands.map((one) => ann.post(one))));
  const until = async (holds: () => unknown) => {
    await sim.until(() => Boolean(holds()) && bea.isIdle);
    expect(holds()).toBeTruthy();
  };
  await annDoes({ type: 'join', room: 'lab' }, say('lab', 'needle'), ...new Array(220).fill(say('lab', 'hay')));
  await sim.settled(sim.enter('bea', FIRST_ADMIN.number + 1).post({ type: 'join', room: 'dev' }));
  const bea = new Window(sim, FIRST_ADMIN.number + 1);
  const textAt = (index: number, room = bea.model.current) => messageAt(room, index)?.text;
  const open = async () => {
    bea.act((model) => run(model, { type: 'switch', room: 'studio' }));
    await until(() => textAt(221));
  };
  try {
    await until(() => findRoom(bea.model, 'dev'));
    bea.show('dev');
    bea.search('needle');
    await until(() => bea.model.search?.messages.length);
    bea.act((model) => goToMessage(model, model.search?.messages[0] as ListedMessage));
    await until(() => bea.model.current.highlighted === 1 && textAt(221));

    await annDoes(say('lab', 'news'));
    await until(() => textAt(222) === 'news');
    bea.show('lab', 1);
    await annDoes(say('lab', 'reply', { target: 1 }));
    await until(() => bea.model.thread && textAt(223, bea.model.thread) === 'reply');
    await annDoes(
      { type: 'edit', room: 'lab', index: 1, text: 'needle!' },
      { type: 'delete', room: 'lab', index: 2 },
      { type: 'rename-room', room: 'lab', name: 'studio' },
    );
    await until(() => bea.model.current.name === 'studio' && !textAt(2));
    expect([textAt(1), textAt(1, bea.model.thread)]).toEqual(['needle!', 'needle!']);

    bea.show('dev');
    expect([findRoom(bea.model, 'studio'), bea.model.search?.messages.length]).toEqual([undefined, 1]);
    await open();
    await annDoes({ type: 'set-room-option', room: 'studio', option: 'invite-only', on: true });
    await until(() => !findRoom(bea.model, 'studio')?.preview);
    // The room stays on screen as an empty placeholder. If the client switched rooms, the user's next message could go to the wrong one.
    expect(bea.model.current).toMatchObject({ name: 'studio', isPlaceholder: true, entries: { length: 0 } });
    await annDoes({ type: 'set-room-option', room: 'studio', option: 'invite-only', on: false });
    await open();
    expect(bea.client.state.roomNames).toEqual(['dev']);

    bea.act((model) => enter(setDraft(model, 'hello', 5)));
    await until(() => isJoined(bea.model.current) && textAt(224) === 'hello');
    expect(bea.model.notices.map(({ text }) => text)).toEqual(['you can no longer read #studio']);
  } finally {
    for (const index of sim.cluster.indexes.values()) index.close();
  }
});

test('an open inbox follows edits and deletions of saved messages in rooms that the user has left or never joined', async () => {
  const sim = new PushRun(1, { ...planOf(1, { servers: 1, kinds: [] }), balancers: 1 }, LIMITS);
  sim.cluster.checksRounds = false;
  const ann = sim.enter('ann', FIRST_ADMIN.number);
  const phone = sim.enter('bea', FIRST_ADMIN.number + 1);
  const does = (who: typeof ann, ...commands: Command[]) =>
    sim.settled(Promise.all(commands.map((one) => who.post(one))));
  const edit = (room: string, text: string) => does(ann, { type: 'edit', room, index: 1, text });
  for (const room of ['lab', 'ops']) await does(ann, { type: 'join', room }, say(room, room));
  await does(phone, { type: 'join', room: 'dev' }, { type: 'join', room: 'ops' });
  for (const room of ['lab', 'ops']) await does(phone, { type: 'later', room, index: 1, at: 0, on: true });
  const bea = new Window(sim, FIRST_ADMIN.number + 1);
  const shown = async () => {
    for (let second = 0; second < 3; second += 1) {
      await sim.until(() => false, 1000);
      bea.tick();
    }
    return inboxItems(bea.model).map(({ message }) => (message?.deleted ? 'deleted' : message?.text));
  };
  try {
    await sim.until(() => bea.isIdle);
    bea.showList('inbox');
    expect(await shown()).toEqual(['lab', 'ops']);
    await edit('lab', 'never joined');
    expect(await shown()).toEqual(['never joined', 'ops']);
    await does(phone, { type: 'leave', room: 'ops', text: '' });
    await shown();
    await edit('ops', 'left');
    expect(await shown()).toEqual(['never joined', 'left']);

    const fetchedAt = bea.model.inboxQuery?.time;
    await does(ann, say('lab', 'news'), { type: 'react', room: 'lab', index: 2, emoji: '🎉', on: true });
    await shown();
    expect(bea.model.inboxQuery?.time).toBe(fetchedAt);

    await does(ann, { type: 'delete', room: 'ops', index: 1 });
    expect(await shown()).toEqual(['never joined', 'deleted']);
    await does(ann, { type: 'set-room-option', room: 'lab', option: 'invite-only', on: true });
    await edit('lab', 'secret');
    expect(await shown()).toEqual(['deleted']);
  } finally {
    for (const index of sim.cluster.indexes.values()) index.close();
  }
});

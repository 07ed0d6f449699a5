/** Tests erasing the earlier text of an edited message: the limits on its cost, and how it survives restarts and damage. */

import { runOf } from '../../../../src/chat/values/events';
import { MAX_EDITED_STRETCHES, STRETCH_EVENTS } from '../../../../src/chat/values/limits';
import { openSnapshot, type Snapshot, snapshotChunks } from '../../../../src/store/data-folder/snapshot-file';
import { MAX_GROWN_BYTES, rewrite } from '../../../../src/store/history/erasing';
import { History } from '../../../../src/store/history/history';
import { editedMessage, messageAt } from '../../../../src/store/history/reading';
import { writeSegment } from '../../../../src/store/history/segment';
import { call } from '../../../../src/store/journal/file-tasks';
import { keyFor } from '../../../support/people';
import { ALICE, verdicts, World } from '../../chat/world';
import { Store } from './store';

function withMessage() {
  const world = World.withTwo();
  const store = new Store();
  const history = new History([], world.state.position);
  const keep = (applied: ReturnType<World['apply']>) => {
    history.onApplied({ runs: applied.events.map(runOf), erasure: applied.erasure });
    const events = history.takeSegment();
    if (events) history.onKept(store.run(writeSegment(events)));
  };
  keep(world.say(ALICE, 'lobby', 'first'));
  const first = world.state.position;
  const author = world.state.people.get(keyFor(ALICE))?.number ?? 0;
  const edit = (text: string, index = 1, position = first) =>
    ({
      type: 'resolved',
      resolved: [],
      group: world.group(ALICE, { type: 'edit', room: 'lobby', index, text }),
      messages: [{ room: 'lobby', index, position, author, isText: true, isDeleted: false }],
      erasedAt: world.state.lastErasure.round,
    }) as const;
  const editAndErase = (text: string) => keep(world.apply(edit(text), { type: 'erase' }));
  const finish = (erasures = history.owed) =>
    history.onRewritten(store.run(rewrite(history, erasures, history.position, history.position)));
  const textBy = (read: typeof messageAt) => store.run(read(history, 'lobby', 1))?.texts.at(0);
  return { world, store, history, edit, editAndErase, finish, textBy };
}

test("if a damaged file delays the erasure of a message's old text, finishing that erasure later does not undo a newer edit", () => {
  const { history, editAndErase, finish, textBy } = withMessage();
  editAndErase('second');
  editAndErase('third');
  finish(history.owed.slice(1));
  finish();
  expect(textBy(messageAt)).toBe('third');
});

test('a snapshot records the edits whose old texts still have to be erased, including those of an erasure that was delayed', () => {
  const { world, store, history, edit, editAndErase } = withMessage();
  editAndErase('second');
  world.apply(edit('third'));
  const head = {
    round: 1,
    position: world.state.position,
    size: 0,
    segments: [],
    owed: history.owed.map(({ stored }) => stored),
  };
  const file = store.run(call('keep', 'snapshots', 1, snapshotChunks(head, world.state.beginSnapshot())));
  const { owed, chat } = store.run(openSnapshot(file)) as Snapshot;
  expect([owed[0]?.replaced, chat.unerased.replaced]).toMatchObject([[{ text: 'second' }], [{ text: 'third' }]]);
});

test('an edit does not enlarge a segment that is at its size limit, and the new text is still readable', () => {
  const { history, editAndErase, finish, textBy } = withMessage();
  history.segments = history.segments.map((info) => ({ ...info, bytes: MAX_GROWN_BYTES }));
  editAndErase('much longer');
  finish();
  expect([textBy(messageAt), textBy(editedMessage)]).toEqual(['…', 'much longer']);
});

test("one person's edits can force only a limited part of the history to be rewritten when the old texts are erased", () => {
  const { world, edit } = withMessage();
  const refused = Array.from({ length: MAX_EDITED_STRETCHES + 1 }, (_, at) => {
    world.say(ALICE, 'lobby', 'more');
    return verdicts(world.apply(edit('new', at + 1, 1 + at * STRETCH_EVENTS)))[0] === 'list-full';
  });
  expect(refused.indexOf(true)).toBe(MAX_EDITED_STRETCHES);
});

import { Preload } from '../../../../src/server/disk/preload';
import type { ServerContext, ServerEffect } from '../../../../src/server/state/context';
import { FileWork } from '../../../../src/server/state/file-work';
import { History } from '../../../../src/store/history/history';
import { hashOf } from '../../../../src/store/history/segment';
import { failure } from '../../../../src/store/journal/storage';
import { eventsFrom } from '../../store/history/events';
import { filled } from '../../store/history/store';

test('a server preloads the indexes of its history segments, reports a damaged index once, and still loads the others', () => {
  const events = eventsFrom([0, 1, 0].map((room) => ({ room, kind: 0, text: 'hello' })));
  const { history: written, store } = filled(events, { every: 1, late: 0 });
  const history = new History(written.segments, written.position);
  const damaged = history.segments[1]?.name ?? '';
  const effects: ServerEffect[] = [];
  const reported: string[] = [];
  const limits = { readings: 1, readingsAtOnce: 1 };
  const files = new FileWork(
    (effect) => effects.push(effect),
    limits,
    (file) => reported.push(file),
  );
  const preload = new Preload({ history, files } as ServerContext);
  for (let tick = 0; tick < 10; tick += 1) {
    preload.tick();
    const effect = effects.shift();
    if (effect?.type !== 'files') continue;
    const file = effect.task.args[0] as string;
    if (file === damaged) files.onDamagedFile(effect.id, failure('damaged-file', file, 'is damaged', { file }));
    else files.onResult(effect.id, store.files.get(file)?.at(-1));
  }
  expect(reported).toEqual([damaged]);
  expect(history.sourcesWith(hashOf('elsewhere')).slice(0, -1)).toMatchObject([{ name: damaged }]);
});

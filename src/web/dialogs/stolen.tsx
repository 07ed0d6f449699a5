/** The button for a lost or stolen credential. It first lists what was made with that, and lets the user keep some of it. */

import { useRef, useState } from 'preact/hooks';
import type { RowOf } from '../../chat/api/queries';
import { toDate } from '../../lib/format';
import { Button, Field } from './controls';
import { facts, relative } from './format';
import { Placeholder, Summary } from './layout';
import { useDialogContext, useRows } from './queries';

interface Selection {
  readonly device: string;
  readonly since: number;
  readonly keep: readonly number[];
}

export function ReportStolen({ id, name }: RowOf<'devices'>) {
  const { requests } = useDialogContext().chat;
  const [selection, select] = useState<Selection>({ device: String(id), since: 0, keep: [] });
  // The button takes its action before the prompt in which the selection changes.
  const latest = useRef(selection);
  latest.current = selection;
  return (
    <Button
      label="Lost or stolen"
      of={name}
      look="danger"
      confirmText="It will stop working, and so will all that was made with it. Clear whatever you made yourself, to keep it. Bots and webhooks can be renewed."
      details={<MadeWith {...{ selection, select }} />}
      action={() => requests.post({ type: 'remove-device', stolen: true, ...latest.current })}
    />
  );
}

function MadeWith({ selection, select }: { selection: Selection; select(selection: Selection): void }) {
  const { model } = useDialogContext().chat;
  const { device, keep } = selection;
  const all = useRows('made-with', { device }).rows?.filter(({ id }) => String(id) !== device);
  const { rows: ending, refusal } = useRows('made-with', selection);
  if (all?.length === 0) return <p>Nothing that was made with it is left.</p>;
  return (
    <div class="affected">
      <Field
        label="Missing since (keeps all that is older)"
        type="datetime-local"
        onInput={({ currentTarget }) =>
          select({ ...selection, since: Math.max(0, toDate(currentTarget.value).getTime() || 0) })
        }
      />
      {!ending && <Placeholder refusal={refusal} />}
      {(all ?? ending)?.map(({ id, name, since, isPerson }) => {
        const [isKept, ends] = [keep.includes(id), ending?.some((one) => one.id === id)];
        const toggle = () => select({ ...selection, keep: isKept ? keep.filter((one) => one !== id) : [...keep, id] });
        return (
          <label key={id} class="entry setting">
            <Summary
              title={name}
              detail={facts(`Added ${relative(since, model.time)}`, isPerson && 'an admin can let them back in')}
            />
            <input type="checkbox" checked={ends && !isKept} disabled={!ends && !isKept} onChange={toggle} />
          </label>
        );
      })}
    </div>
  );
}

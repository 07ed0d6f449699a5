/** The controls for a guest's role and end date. */

import type { RowOf } from '../../chat/queries';
import { dateOf, endOfDay } from '../../client/text/dates';
import { Field, SaveForm, Switch } from './controls';
import { useDialogContext, useRows } from './queries';

/** A form's field `until`. Browsers submit it as a valid day, or empty. */
export function LastDayField({ until }: { until?: number }) {
  const range = { min: dateOf(useDialogContext().chat.model.time), max: '9998-12-31' };
  return (
    <Field label="Last day (optional)" name="until" type="date" defaultValue={until ? dateOf(until) : ''} {...range} />
  );
}

/** For admins: turns a member into a guest or back, and sets a guest's end date. */
export function GuestAccess({ name, person: who, role }: RowOf<'account'>) {
  const isGuest = role === 'guest';
  const { requests } = useDialogContext().chat;
  const [guest] = useRows('guests', isGuest ? { nick: who } : undefined).rows ?? [];
  const makeGuest = (until = 0) => requests.post({ type: 'make-guest', who, until });
  return (
    <>
      <Switch
        title="Guest"
        detail={guest ? `Sees only these rooms: ${guest.rooms.join(', ') || 'none'}` : 'Sees only their own rooms'}
        value={isGuest}
        confirmOn={`${name} keeps their rooms and direct messages, and will see no others.`}
        confirmOff={`${name} will see everybody, and can read all public rooms.`}
        set={(on) => (on ? makeGuest() : requests.post({ type: 'role', who, role: 'member' }))}
      />
      {isGuest && guest && (
        <SaveForm of="Last day" action={(value) => makeGuest(endOfDay(value('until')))}>
          <LastDayField until={guest.until} />
        </SaveForm>
      )}
    </>
  );
}

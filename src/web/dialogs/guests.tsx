/** The controls for a person's role and a guest's end date. */

import { dateOf, endOfDay } from '../../client/text/dates';
import { Field, SaveForm, Select } from './controls';
import { useDialogContext, useRows } from './queries';

/** The form field `until`, for the last day of a guest's access. Browsers submit either a valid date or nothing. */
export function LastDayField({ until }: { until?: number }) {
  const range = { min: dateOf(useDialogContext().chat.model.time), max: '9998-12-31' };
  return (
    <Field label="Last day (optional)" name="until" type="date" defaultValue={until ? dateOf(until) : ''} {...range} />
  );
}

/** For admins: sets a person's role, and a guest's end date. */
export function Role({ name, who, role }: { name: string; who: number; role: 'admin' | 'member' | 'guest' }) {
  const { requests, model } = useDialogContext().chat;
  const [guest] = useRows('guests', role === 'guest' ? { nick: who } : undefined).rows ?? [];
  const demotion =
    who === model.person ? 'Only another admin can make you one again.' : `${name} will no longer be an admin.`;
  const makeGuest = (until = 0) => requests.post({ type: 'make-guest', who, until });
  return (
    <>
      <Select
        title="Role"
        detail={guest ? `Sees only these rooms: ${guest.rooms.join(', ') || 'none'}` : ''}
        value={role}
        options={{ guest: 'Guest', member: 'Member', admin: 'Admin' }}
        prompts={{
          guest: `${name} keeps their rooms and direct messages, and will see no others.`,
          member: role === 'admin' ? demotion : `${name} will see everybody, and can read all public rooms.`,
          admin: `${name} will be able to enter every room, and to remove or take over any account, including yours.`,
        }}
        set={(next) => (next === 'guest' ? makeGuest() : requests.post({ type: 'role', who, role: next }))}
      />
      {guest && (
        <SaveForm of="Last day" action={(value) => makeGuest(endOfDay(value('until')))}>
          <LastDayField until={guest.until} />
        </SaveForm>
      )}
    </>
  );
}

/** The dialog in which admins create and revoke join links (reusable invitations), and see who joined through each. */

import { useLayoutEffect, useState } from 'preact/hooks';
import { JOIN_LINKS } from '../../chat/values/limits';
import { isConversation } from '../../chat/values/names';
import { counted } from '../../lib/format';
import { Button, Field, Form } from './controls';
import { facts, relative } from './format';
import { LinkEffect } from './invite';
import { Entry, Group, List, normalizeName, Summary } from './layout';
import { useDialogContext, useNames, useRows } from './queries';

export function JoinLinks() {
  const { requests, model } = useDialogContext().chat;
  const { rows, refusal } = useRows('join-links', {});
  const { name: room, isPrivate } = model.current;
  const named = useNames();
  const firstRoom = isPrivate || isConversation(room) ? '' : room;
  const [typed, setTyped] = useState(firstRoom);
  const rooms = typed
    .split(/[\s,]+/)
    .filter(Boolean)
    .map(normalizeName);
  const create = (value: (name: string) => string) =>
    requests.invite({ type: 'add-join-link', days: Number(value('days')), uses: Number(value('uses')), rooms });
  const number = { type: 'number', min: 1, required: true } as const;
  return (
    <>
      <Group hint="Anyone with the link can join as a member, and chooses their own name.">
        <Form label="Create join link" look="primary" action={create}>
          <Field
            label="Days until it expires"
            name="days"
            {...number}
            max={JOIN_LINKS.maxDays}
            defaultValue={JOIN_LINKS.days}
          />
          <Field
            label="Maximum number of people"
            name="uses"
            {...number}
            max={JOIN_LINKS.maxUses}
            defaultValue={JOIN_LINKS.uses}
          />
          <Field
            label="Rooms to start in, separated by commas"
            name="rooms"
            value={typed}
            onInput={({ currentTarget }) => setTyped(currentTarget.value)}
          />
          <LinkEffect rooms={rooms.slice(0, JOIN_LINKS.maxRooms)} />
        </Form>
      </Group>
      <List
        title="Links"
        rows={rows?.map((row) => ({ ...row, name: `Link ${row.number}` }))}
        refusal={refusal}
        empty="No join links yet."
      >
        {({ name, number, status, by, until, maxUses, rooms, joined }) => (
          <Entry
            icon="invite"
            title={name}
            tags={[status !== 'open' && status]}
            detail={facts(
              `${joined.length} of ${maxUses} joined`,
              status === 'open' && `expires ${relative(until, model.time)}`,
              `created by ${named(by)}`,
              rooms.map((one) => `#${one}`).join(' '),
            )}
          >
            {status === 'open' && <Revoke number={number} />}
            {joined.length > 0 && (
              <details class="remark">
                <summary>Who came</summary>
                {joined.map(named).join(', ')}
              </details>
            )}
          </Entry>
        )}
      </List>
    </>
  );
}

/**
 * Warns an admin who is about to remove somebody that the open join links will be revoked too.
 * @param keeps receives the admin's choice to keep those links open
 */
export function KnownLinks({ keeps }: { keeps?: { current: boolean } }) {
  const rows = useRows('join-links', {}).rows?.filter(({ status }) => status === 'open') ?? [];
  // Reset the checkbox's value in a layout effect. An ordinary effect could run after a quick Enter, which would then
  // use the choice from the previous removal.
  useLayoutEffect(() => void (keeps && Object.assign(keeps, { current: false })), []);
  if (rows.length === 0) return null;
  return (
    <div class="affected">
      <p>This also ends {counted(rows.length, 'open join link')}, with which they could return under another name.</p>
      {keeps && (
        <label class="entry setting">
          <Summary title="Keep the join links open" detail="Except those that they made" />
          <input
            type="checkbox"
            onChange={({ currentTarget }) => Object.assign(keeps, { current: currentTarget.checked })}
          />
        </label>
      )}
    </div>
  );
}

function Revoke({ number }: { number: number }) {
  const { requests } = useDialogContext().chat;
  return (
    <Button
      label="Revoke"
      of={`Link ${number}`}
      look="danger"
      confirmText="The link will stop working. People who have already joined with it stay."
      action={() => requests.post({ type: 'revoke-join-link', number })}
    />
  );
}

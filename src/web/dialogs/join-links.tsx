/** The dialog in which admins create and revoke join links, and see who came by them. */

import { JOIN_LINKS } from '../../chat/limits';
import { isConversation } from '../../chat/names';
import { Button, Field, Form } from './controls';
import { facts, relative } from './format';
import { Entry, Group, List, normalizeName } from './layout';
import { useDialogContext, useRows } from './queries';

export function JoinLinks() {
  const { requests, model } = useDialogContext().chat;
  const { rows, refusal } = useRows('join-links', {});
  const { name: room, isPrivate } = model.current;
  const create = (value: (name: string) => string) => {
    const rooms = value('rooms')
      .split(/[\s,]+/)
      .filter(Boolean)
      .map(normalizeName);
    return requests.invite({ type: 'add-join-link', days: Number(value('days')), uses: Number(value('uses')), rooms });
  };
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
            defaultValue={isPrivate || isConversation(room) ? '' : room}
          />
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
              `created by ${by}`,
              rooms.map((one) => `#${one}`).join(' '),
            )}
          >
            {status === 'open' && (
              <Button
                label="Revoke"
                of={name}
                look="danger"
                confirmText="The link will stop working. Those who came by it stay."
                action={() => requests.post({ type: 'revoke-join-link', number })}
              />
            )}
            {joined.length > 0 && (
              <details class="remark">
                <summary>Who came</summary>
                {joined.join(', ')}
              </details>
            )}
          </Entry>
        )}
      </List>
    </>
  );
}

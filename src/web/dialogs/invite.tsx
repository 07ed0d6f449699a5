/** The dialog for creating an invitation link, and for listing the unused ones. */

import { isConversation } from '../../chat/names';
import { findRoom, NO_ROOM, roomsOf } from '../../client/model/rooms';
import { sanitizeLine } from '../../client/text/sanitize';
import { Avatar } from '../view/avatar';
import { Button, Field, Form } from './controls';
import { facts, formatRefusalMessage, relative } from './format';
import { bare, Entry, Group, List, Missing } from './layout';
import { useRows, useDialogContext } from './queries';

export function Invite() {
  const { chat, me } = useDialogContext();
  const { requests, model } = chat;
  const invitations = useRows('invitations', '', true);
  if (!me) return <Missing />;
  const rooms = roomsOf(model).filter(
    ({ name, isPrivate }) =>
      name !== NO_ROOM && !isConversation(name) && (!isPrivate || me.admin || me.moderatorOf.includes(name)),
  );
  const invite = async (nick: string, room: string) => {
    const invited = await requests.invite({ type: 'invite-person', nick }, room || undefined);
    if (invited.type === 'error' || !findRoom(model, room)?.isPrivate) return invited;
    // The invitation link is already valid, so it is shown even if the invitation to the private room fails.
    const letIn = await requests.post({ type: 'invite-to-room', room, nick });
    if (letIn.type === 'error')
      chat.toast(`${nick} cannot join #${room} yet. ${formatRefusalMessage(letIn.message)}`, 'error');
    return invited;
  };
  return (
    <>
      <Group hint="You get a link and a QR code. They need nothing but a browser, and can change their nick later.">
        <Form label="Make a link" look="primary" action={(value) => invite(bare(value('nick')), value('room'))}>
          <Field label="Their nick" name="nick" required placeholder="maria" isFirst />
          {rooms.length > 0 && (
            <label class="field">
              <span>Their first room</span>
              <select name="room">
                {[
                  ...rooms.filter((room) => room === model.current),
                  ...rooms.filter((room) => room !== model.current),
                ].map(({ name }) => (
                  <option key={name} value={name}>
                    #{sanitizeLine(name)}
                  </option>
                ))}
              </select>
            </label>
          )}
        </Form>
      </Group>
      <List
        title="Not used yet"
        {...invitations}
        empty="There are no open invitations."
        filter="Find an invitation"
        cut="These are the latest ones. The card of a person has their link, too."
      >
        {({ name: nick, by, until }) => (
          <Entry
            picture={<Avatar nick={nick} />}
            title={nick}
            detail={facts(`Ends ${relative(until, model.time)}`, by !== model.nick && by && `made by ${by}`)}
          >
            <Button
              label="Take back"
              of={nick}
              look="danger"
              confirmText={`The link for ${nick} stops working.`}
              action={() => requests.post({ type: 'uninvite', nick })}
            />
          </Entry>
        )}
      </List>
    </>
  );
}

/** The form field for choosing the room to which a new person, bot or webhook is added. */

import { isConversation } from '../../chat/values/names';
import { sanitizeLine } from '../../client/text/sanitize';
import { NO_ROOM, roomsOf } from '../../ui/rooms';
import { useDialogContext } from './queries';

interface Props {
  readonly label: string;
  readonly required: boolean;
  readonly forGuest?: boolean;
  /** The name of a room to preselect. It is offered even if the user is not in it, so the form must join or create it. */
  readonly suggested?: string;
}

/** Preselects the current room only if it is public, and never for a guest, who would read its whole history. */
export function RoomField({ label, required, forGuest, suggested }: Props) {
  const { chat, me } = useDialogContext();
  const rooms = roomsOf(chat.model).filter(
    ({ name, isPrivate, preview }) =>
      !preview &&
      name !== NO_ROOM &&
      !isConversation(name) &&
      (!isPrivate || me?.admin || me?.moderatorOf.includes(name)),
  );
  const preselected = rooms.find((room) =>
    suggested ? room.name === suggested : room === chat.model.current && !room.isPrivate && !forGuest,
  );
  // Put the preselected room first, which makes it the default. The `key` below resets it if the room becomes private.
  rooms.sort((a, b) => Number(b === preselected) - Number(a === preselected) || a.name.localeCompare(b.name));
  return (
    <label class="field">
      <span>{label}</span>
      <select key={preselected?.name ?? ''} name="room" required={required}>
        {!preselected && suggested && <option value={suggested}>#{suggested} (create or join it)</option>}
        {!preselected && !suggested && <option value="">{required ? 'Choose a room' : 'No particular room'}</option>}
        {rooms.map(({ name, isPrivate }) => (
          <option key={name} value={name}>
            #{sanitizeLine(name)}
            {isPrivate && ' (private)'}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Shows `#name` as a link if it is a room that the user may see. Ticket numbers, colours and hashtags stay text. */

import { createContext } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import { findRoom } from '../../ui/rooms';
import type { Chat } from '../core/chat';

/** At most this many room names are looked up on the server per `CACHE_MS`, as a message may contain thousands. */
const MAX_LOOKUPS = 32;
const CACHE_MS = 30_000;
const lookups = new Map<string, Promise<boolean>>();

export const CurrentChat = createContext<Chat | undefined>(undefined);

export function RoomLink({ name }: { name: string }) {
  const chat = useContext(CurrentChat) as Chat;
  const [exists, setExists] = useState(findRoom(chat.model, name) !== undefined);
  useEffect(() => void (exists || lookUp(chat, name)?.then(setExists)), []);
  if (!exists) return `#${name}`;
  return (
    <a class="place" href={`#synod://${name}`}>
      #{name}
    </a>
  );
}

function lookUp({ requests }: Chat, room: string): Promise<boolean> | undefined {
  if (lookups.has(room) || lookups.size >= MAX_LOOKUPS) return lookups.get(room);
  const exists = requests
    .sendQuery({ type: 'query', what: 'rooms', args: { room } })
    .then((answer) => answer.type === 'answer' && answer.rows.length > 0);
  lookups.set(room, exists);
  setTimeout(() => lookups.delete(room), CACHE_MS);
  return exists;
}

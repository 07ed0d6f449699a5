/** A person: their initials in a colour, and their nick. */

import { createContext } from 'preact';
import { colourNumber } from '../../client/text/events';
import { sanitize } from '../../client/text/sanitize';
import { Icon } from './icon';

/** As many as the style sheet has. */
const COLOURS = 12;

/** The people of the room, who get different colours. With commas between them, so that the same people cause no drawing. */
export const Nicks = createContext('');

interface AvatarProps {
  readonly nick: string;
  readonly bot?: boolean | undefined;
  /** Shown as a dot. */
  readonly presence?: 'here' | 'away' | undefined;
  readonly size?: 'small' | 'large';
}

/** Only a picture: the nick has to stand beside it. */
export function Avatar({ nick, bot, presence, size }: AvatarProps) {
  return (
    <Nicks.Consumer>
      {(nicks) => (
        <span
          class={`avatar colour-${colourNumber(nick, nicks ? nicks.split(',') : [], COLOURS)} ${size ?? ''} ${presence ?? ''}`}
          data-initials={bot ? undefined : initialsOf(nick)}
          aria-hidden="true"
        >
          {bot && <Icon name="bot" />}
        </span>
      )}
    </Nicks.Consumer>
  );
}

/** `AL` for ada_lovelace, `Ad` for ada. */
function initialsOf(nick: string): string {
  const [[first = '', next = ''] = '', [second] = ''] = nick.match(/[\p{L}\p{N}]+/gu) ?? [];
  return first.toUpperCase() + (second?.toUpperCase() ?? (/[a-z0-9]/i.test(next) ? next : ''));
}

export function Nick({ nick, bot }: { nick: string; bot?: boolean | undefined }) {
  return (
    <>
      <bdi class="nick">{sanitize(nick)}</bdi>
      {bot && ' '}
      {bot && <small class="tag">bot</small>}
    </>
  );
}

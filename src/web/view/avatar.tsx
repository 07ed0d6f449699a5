/** The components for a person's avatar (initials on a colour) and nick. */

import { createContext } from 'preact';
import { colourNumber } from '../../client/text/events';
import { sanitize } from '../../client/text/sanitize';
import { Icon } from './icon';

/** The number of `colour-N` classes in avatar.css. */
const COLOURS = 12;

/** The nicks that should get distinct colours. A comma-separated string, so that an unchanged list causes no re-render. */
export const Nicks = createContext('');

interface AvatarProps {
  readonly nick: string;
  readonly bot?: boolean | undefined;
  /** Shown as a dot. */
  readonly presence?: 'here' | 'away' | undefined;
  readonly size?: 'small' | 'large';
}

/** An avatar is decorative and hidden from screen readers, so always render the nick next to it. */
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

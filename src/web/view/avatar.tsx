/** The components for a person's avatar (initials on a colour) and nick. */

import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { colourNumber } from '../../client/text/events';
import { sanitize } from '../../client/text/sanitize';
import { Icon } from './icon';

/** The background colours of avatars, each with a text colour that has enough contrast. */
const COLOURS = [
  { background: '#4f52d9', color: '#fff' },
  { background: '#1a7f4b', color: '#fff' },
  { background: '#b8500f', color: '#fff' },
  { background: '#8b3fc7', color: '#fff' },
  { background: '#0b7887', color: '#fff' },
  { background: '#c22f72', color: '#fff' },
  { background: '#f4bb3c', color: '#432f00' },
  { background: '#1f6bc9', color: '#fff' },
  { background: '#c43a2f', color: '#fff' },
  { background: '#a9d85f', color: '#253b03' },
  { background: '#f5a9d3', color: '#570f37' },
  { background: '#78cdf2', color: '#06364b' },
];

/** The nicks that should get distinct colours. A comma-separated string, so that an unchanged list causes no re-render. */
export const Nicks = createContext('');

interface AvatarProps {
  readonly nick: string;
  readonly bot?: boolean | undefined;
  /** Whether the person is online or away, shown as a coloured dot. */
  readonly presence?: 'here' | 'away' | undefined;
  readonly size?: 'small';
}

/** An avatar is decorative and hidden from screen readers, so always render the nick next to it. */
export function Avatar({ nick, bot, presence, size }: AvatarProps) {
  const nicks = useContext(Nicks);
  return (
    <span
      class={`avatar ${size ?? ''} ${presence ?? ''}`}
      style={COLOURS[colourNumber(nick, nicks ? nicks.split(',') : [], COLOURS.length)]}
      data-initials={bot ? undefined : initialsOf(nick)}
      aria-hidden="true"
    >
      {bot && <Icon name="bot" />}
    </span>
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

/** The components for a person's avatar (a photo, or initials on a colour) and name. */

import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { ProfileLookup } from '../../client/session/profiles';
import { colourNumber } from '../../client/text/events';
import { type Named, nameParts, profileOf, shownNick } from '../../client/text/names';
import { sanitize } from '../../client/text/sanitize';
import { Icon } from '../core/icon';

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

/** People's profiles. They are passed as a context, so that a change also updates message rows that are memoized. */
export const Profiles = createContext<ProfileLookup | undefined>(undefined);

/** The user IDs of the people whose notifications are currently paused. */
export const Paused = createContext<ReadonlySet<number>>(new Set());

interface PersonProps {
  readonly of: Named;
  readonly bot?: boolean | undefined;
}

interface AvatarProps extends PersonProps {
  /** Whether the person is online, shown as a green dot. If their notifications are paused, a moon replaces the dot. */
  readonly isOnline?: boolean | undefined;
  readonly size?: 'small';
}

/** An avatar is decorative and hidden from screen readers, so always render the nick next to it. */
export function Avatar({ of, bot, isOnline, size }: AvatarProps) {
  const nicks = useContext(Nicks);
  const profiles = useContext(Profiles);
  const { photo, person = 0 } = profileOf(profiles, of) ?? {};
  const isPaused = useContext(Paused).has(person);
  return (
    <span
      class={`avatar ${size ?? ''} ${isOnline && !isPaused ? 'here' : ''}`}
      style={
        photo
          ? { background: `var(--edge) url(files/photos/${photo}) center / cover` }
          : COLOURS[colourNumber(shownNick(of), nicks ? nicks.split(',') : [], COLOURS.length)]
      }
      data-initials={bot || photo ? undefined : initialsOf(nameParts(profiles, of)[0])}
      aria-hidden="true"
    >
      {bot && !photo && <Icon name="bot" />}
      {isPaused && (
        <span class="paused" title="Notifications are paused">
          <Icon name="moon" />
        </span>
      )}
    </span>
  );
}

/** `AL` for ada_lovelace, `Ad` for ada. */
function initialsOf(nick: string): string {
  const [[first = '', next = ''] = '', [second] = ''] = nick.match(/[\p{L}\p{M}\p{N}]+/gu) ?? [];
  return first.toUpperCase() + (second?.toUpperCase() ?? (/[a-z0-9]/i.test(next) ? next : ''));
}

/** A person's name, with their username if the name is ambiguous, and a tag for a bot or guest. */
export function Nick({ of, bot }: PersonProps) {
  const profiles = useContext(Profiles);
  const [name, username] = nameParts(profiles, of);
  const tag = bot ? 'bot' : profileOf(profiles, of)?.guest && 'guest';
  return (
    <>
      <bdi class="nick">{sanitize(name)}</bdi>
      {username && ' '}
      {username && <bdi class="muted">@{username}</bdi>}
      {tag && ' '}
      {tag && <small class="tag">{tag}</small>}
    </>
  );
}

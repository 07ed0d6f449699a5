/** The building blocks of dialogs: groups of entries, and paged lists. */

import type { ComponentChildren, RenderableProps } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { fold } from '../../chat/values/names';
import { personFilter, profileOf } from '../../client/text/names';
import { sanitizeLine } from '../../client/text/sanitize';
import { DIALOGS, type Dialog, isOffered } from '../core/catalog';
import { Icon, type IconName } from '../core/icon';
import { Avatar, Profiles } from '../view/avatar';
import { Filter } from '../view/filter';
import { type Rows, useDialogContext } from './queries';

/** How many rows of a list are rendered at first, and added by each click on "Show more". */
const PAGE_ROWS = 50;
/** A list with at most this many rows gets no filter field. */
export const FEW_ROWS = 8;

export function Group({ title, hint, children }: RenderableProps<{ title?: string; hint?: string | false }>) {
  return (
    <section>
      {title && <h3>{sanitizeLine(title)}</h3>}
      <div class="group">{children}</div>
      {hint && <p class="hint">{hint}</p>}
    </section>
  );
}

interface SummaryProps {
  readonly icon?: IconName;
  /** The picture to show if there is no `icon`. It defaults to the avatar of `person`. */
  readonly picture?: ComponentChildren;
  readonly title: string;
  /** The user ID of the person whose nick is in `title`. Their full name and job title are then shown too. */
  readonly person?: number;
  readonly tags?: readonly (string | false | undefined)[];
  readonly detail?: string | false | undefined;
}

export function Summary({ icon, picture, title, person, tags = [], detail: given }: SummaryProps) {
  const who = { nick: title, author: person };
  const profile = profileOf(useContext(Profiles), who);
  const detail = [profile?.realName, profile?.name && `@${title}`, profile?.title, given].filter(Boolean).join(' · ');
  return (
    <span class="what">
      {icon ? <Tile icon={icon} /> : (picture ?? (person && <Avatar of={who} />))}
      <span>
        <span class="what-title">
          <bdi>{sanitizeLine(profile?.name || title)}</bdi>
          {[...tags, profile?.guest && 'guest'].filter(Boolean).map((tag) => [
            ' ',
            <small key={tag} class="tag">
              {tag}
            </small>,
          ])}
        </span>{' '}
        {detail && <bdi class="what-detail">{sanitizeLine(detail)}</bdi>}
      </span>
    </span>
  );
}

export function Tile({ icon, health = '' }: { icon: IconName; health?: 'healthy' | 'degraded' | 'down' | '' }) {
  return (
    <span class={`tile ${health}`}>
      <Icon name={icon} />
    </span>
  );
}

/** A row with a description, followed by its controls. */
export function Entry({ children, ...summary }: SummaryProps & { children?: ComponentChildren }) {
  return (
    <div class="entry">
      <Summary {...summary} />
      {children}
    </div>
  );
}

/** An entry that opens another dialog. It shows that dialog's title and icon by default. */
export function DialogLink({ to, ...summary }: Partial<SummaryProps> & { to: Dialog }) {
  const { chat } = useDialogContext();
  if (!isOffered(chat, to)) return null;
  return (
    <button type="button" class="entry way" onClick={() => chat.show(to)}>
      <Summary {...(typeof to === 'string' && !summary.picture ? DIALOGS[to] : { title: '' })} {...summary} />
      <Icon name="next" />
    </button>
  );
}

/** The header of a dialog about one person or room. */
export function DialogHeader({ children, ...summary }: SummaryProps & { children?: ComponentChildren }) {
  return (
    <div class="portrait">
      <Summary {...summary} />
      {children}
    </div>
  );
}

/** The placeholder for a missing query result: its error, or a loading or offline message. */
export function Placeholder({ refusal }: { refusal?: string | undefined }) {
  const isOnline = useDialogContext().chat.model.connection.state === 'online';
  if (refusal) return <p class="nothing">{refusal}</p>;
  return (
    <p class="nothing" aria-busy="true">
      {isOnline ? 'Loading…' : 'You are offline. This will load when you reconnect.'}
    </p>
  );
}

/** Normalizes a typed nick or room name: strips a leading `@` or `#`, and replaces spaces with hyphens. */
export function normalizeName(typed: string): string {
  return typed.trim().replace(/^[@#]/, '').replace(/\s+/g, '-');
}

interface ListProps<Row> extends Rows<Row> {
  readonly title?: string;
  /** The text shown if there are no rows. */
  readonly empty?: string;
  /** The label of the name filter. The filter appears only if this is set and the list is long. */
  readonly filter?: string;
  /** Whether the rows are people, so that the filter matches display names too. */
  readonly ofPeople?: boolean;
  /** The hint shown if the servers may have truncated the result. */
  readonly moreHint?: string;
  readonly hint?: string;
  /** Content rendered above the rows. */
  readonly first?: ComponentChildren;
  children(row: Row): ComponentChildren;
}

export function List<Row extends { readonly name: string; readonly person?: number }>(props: ListProps<Row>) {
  const { rows, refusal, title, empty, filter, moreHint, hasMore, hint, first, children: draw } = props;
  const [typed, setTyped] = useState('');
  const [max, setMax] = useState(PAGE_ROWS);
  const part = fold(normalizeName(typed));
  const isNamed = personFilter(useContext(Profiles), props.ofPeople ? part : '');
  const found =
    (part === '' ? rows : rows?.filter(({ name }) => (props.ofPeople ? isNamed(name) : fold(name).includes(part)))) ??
    [];
  const more = found.length - max;
  return (
    <section>
      {title && <h3>{sanitizeLine(title)}</h3>}
      {filter && (typed !== '' || (rows?.length ?? 0) > FEW_ROWS) && (
        <Filter label={filter} value={typed} onInput={setTyped} />
      )}
      <div class="group">
        {first}
        {!rows && <Placeholder refusal={refusal} />}
        {rows && found.length === 0 && (rows.length > 0 || empty) && (
          <p class="nothing">{rows.length > 0 ? 'No matches.' : empty}</p>
        )}
        {found.length > 0 && (
          <ul aria-label={title}>
            {found.slice(0, max).map((row) => (
              <li key={row.person ?? row.name}>{draw(row)}</li>
            ))}
          </ul>
        )}
        {more > 0 && (
          <button type="button" class="entry onward" onClick={() => setMax(max + PAGE_ROWS)}>
            Show more ({more.toLocaleString('en')} left)
          </button>
        )}
      </div>
      {hasMore && <p class="hint">{moreHint}</p>}
      {hint && <p class="hint">{hint}</p>}
    </section>
  );
}

/** What sheets are made of: groups of entries, and lists of any length. */

import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { fold } from '../../chat/names';
import { inertLine } from '../../client/text/sanitize';
import { isTouch } from '../screen';
import { Icon, type IconName } from '../view/icon';
import type { Dialog } from './dialog';
import { type Rows, useScene } from './queries';

/** How many rows of a list are drawn at first, and with each click on its button. */
const PAGE_ROWS = 50;
/** A shorter list needs no filter. */
const FEW_ROWS = 8;
/** Servers cut most answers here. */
const ANSWER_ROWS = 500;

export function Group({
  title,
  hint,
  children,
}: {
  title?: string;
  hint?: string | false;
  children: ComponentChildren;
}) {
  return (
    <section>
      {title && <h3>{inertLine(title)}</h3>}
      <div class="group">{children}</div>
      {hint && <p class="hint">{hint}</p>}
    </section>
  );
}

interface WhatProps {
  /** An icon or an avatar. */
  readonly picture?: ComponentChildren;
  readonly title: string;
  readonly tags?: readonly (string | false | undefined)[];
  readonly detail?: string | false | undefined;
}

export function What({ picture, title, tags = [], detail }: WhatProps) {
  return (
    <span class="what">
      {picture}
      <span>
        <span class="what-title">
          <bdi>{inertLine(title)}</bdi>
          {tags.map(
            (tag) =>
              tag && [
                ' ',
                <small key={tag} class="tag">
                  {tag}
                </small>,
              ],
          )}
        </span>{' '}
        {detail && <bdi class="what-detail">{inertLine(detail)}</bdi>}
      </span>
    </span>
  );
}

export function Tile({ icon, health = '' }: { icon: IconName; health?: 'well' | 'weak' | 'ill' | '' }) {
  return (
    <span class={`tile ${health}`}>
      <Icon name={icon} />
    </span>
  );
}

/** Something, and the buttons for it. */
export function Entry({ children, ...what }: WhatProps & { children?: ComponentChildren }) {
  return (
    <div class="entry">
      <What {...what} />
      {children}
    </div>
  );
}

/** An entry that leads to another sheet. */
export function Way({ to, ...what }: WhatProps & { to: Dialog }) {
  const { chat } = useScene();
  return (
    <button type="button" class="entry way" onClick={() => chat.show(to)}>
      <What {...what} />
      <Icon name="next" />
    </button>
  );
}

/** The top of a sheet that is about one person or room. */
export function Portrait({ children, ...what }: WhatProps & { children?: ComponentChildren }) {
  return (
    <div class="portrait">
      <What {...what} />
      {children}
    </div>
  );
}

/** Stands for an answer that is not here. */
export function Missing({ refusal }: { refusal?: string | undefined }) {
  const isOnline = useScene().chat.model.link.state === 'online';
  if (refusal) return <p class="nothing">{refusal}</p>;
  return (
    <p class="nothing" aria-busy="true">
      {isOnline ? 'Loading…' : 'This needs a connection. It appears when that is back.'}
    </p>
  );
}

/** For the input with which a sheet begins: gives it the focus, unless that would bring up a keyboard. */
export function useFirstFocus(isFirst = false) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (isFirst && !isTouch()) input.current?.focus();
  }, []);
  return input;
}

interface FilterProps {
  readonly label: string;
  readonly value: string;
  readonly isFirst?: boolean;
  onInput(text: string): void;
}

export function Filter({ label, value, isFirst, onInput }: FilterProps) {
  return (
    <input
      ref={useFirstFocus(isFirst)}
      type="search"
      aria-label={label}
      placeholder={label}
      autocapitalize="none"
      value={value}
      onInput={({ currentTarget }) => onInput(currentTarget.value)}
    />
  );
}

/** A name as people type it, without the sign before it. Names have no spaces. */
export function bare(typed: string): string {
  return typed.trim().replace(/^[@#]/, '').replace(/\s+/g, '-');
}

interface ListProps<Row> extends Rows<Row> {
  readonly title?: string;
  /** What is said if there are no rows. */
  readonly empty?: string;
  /** The label of a filter for the names, which a long list gets. */
  readonly filter?: string;
  /** What is said if the servers may have more than they have sent. */
  readonly cut?: string;
  /** How many they have sent, if that is not the number of `rows`. */
  readonly answered?: number | undefined;
  readonly hint?: string;
  /** Stands above the rows. */
  readonly first?: ComponentChildren;
  children(row: Row): ComponentChildren;
}

export function List<Row extends { readonly name: string }>(props: ListProps<Row>) {
  const { rows, refusal, title, empty, filter, cut, answered = rows?.length ?? 0, hint, first, children: draw } = props;
  const [typed, setTyped] = useState('');
  const [most, setMost] = useState(PAGE_ROWS);
  const part = fold(bare(typed));
  const found = (part === '' ? rows : rows?.filter(({ name }) => fold(name).includes(part))) ?? [];
  const more = found.length - most;
  return (
    <section>
      {title && <h3>{inertLine(title)}</h3>}
      {filter && (typed !== '' || (rows?.length ?? 0) > FEW_ROWS) && (
        <Filter label={filter} value={typed} onInput={setTyped} />
      )}
      <div class="group">
        {first}
        {!rows && <Missing refusal={refusal} />}
        {rows && found.length === 0 && (rows.length > 0 || empty) && (
          <p class="nothing">{rows.length > 0 ? 'Nothing has that name.' : empty}</p>
        )}
        {found.length > 0 && (
          <ul aria-label={title}>
            {found.slice(0, most).map((row) => (
              <li key={row.name}>{draw(row)}</li>
            ))}
          </ul>
        )}
        {more > 0 && (
          <button type="button" class="entry onward" onClick={() => setMost(most + PAGE_ROWS)}>
            Show more ({more.toLocaleString('en')} left)
          </button>
        )}
      </div>
      {cut && answered >= ANSWER_ROWS && <p class="hint">{cut}</p>}
      {hint && <p class="hint">{hint}</p>}
    </section>
  );
}

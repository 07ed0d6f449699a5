/** Renders a message's Markdown. Untrusted text only ever becomes text nodes, or links with a safe scheme. */

import type { ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import { MAX_HIGHLIGHTED } from '../../client/text/code';
import { parseLink, withoutChatUrl } from '../../client/text/history-location';
import { hostOf, splitAtLinks, splitAtRooms, withScheme } from '../../client/text/links';
import type { Block, Span, Table } from '../../client/text/markdown';
import { mentionText } from '../../client/text/names';
import { sanitizeLine, sanitizeWithTabs } from '../../client/text/sanitize';
import { chatUrls } from '../core/socket';
import { Profiles } from './avatar';
import { lazy } from './lazy';
import { CurrentChat, RoomLink } from './room-link';

const Highlighted = lazy(async () => (await import('./highlighter')).Highlighted);

/** Matches a link label that looks like an address. Such a label could mislead, so only the real host after it is a link. */
const LIKE_ADDRESS = /\S[.@。]\S|:\/\//;

export function Blocks({ blocks }: { blocks: readonly Block[] }): ComponentChildren {
  return blocks.map((block, at) => {
    const style = block.isSpaced ? 'spaced' : undefined;
    if (block.type === 'code') return <Code text={sanitizeWithTabs(block.text)} language={block.language} />;
    if (block.type === 'table') return <TableView {...block} />;
    if (block.type === 'text') {
      // Use h3 for every Markdown heading. Date headings are h2, and screen readers expect no level to be skipped.
      const Tag = block.heading ? 'h3' : 'p';
      return (
        <Tag class={style} data-level={block.heading}>
          <bdi>{block.spans.map(spanOf)}</bdi>
        </Tag>
      );
    }
    if (block.type === 'quote')
      return (
        <blockquote class={style}>
          <Blocks blocks={block.blocks} />
        </blockquote>
      );
    // Consecutive items form one list, which is rendered at its first item.
    if (blocks[at - 1]?.type === 'item') return null;
    const items: ComponentChildren[] = [];
    for (let item = blocks[at]; item?.type === 'item'; item = blocks[at + items.length]) {
      const isTask = item.isDone !== undefined;
      items.push(
        <li>
          {/^[*-]$/.test(item.mark) ? !isTask && <span>•</span> : <span>{item.mark}</span>}
          {isTask && (
            <span role="img" aria-label={item.isDone ? 'Done' : 'To do'}>
              {item.isDone ? '✓' : '☐'}
            </span>
          )}
          <div>
            <Blocks blocks={item.blocks} />
          </div>
        </li>,
      );
    }
    return <ul class={style}>{items}</ul>;
  });
}

function TableView({ rows, isRight }: Table) {
  const [header, ...body] = rows.map((cells, row) => {
    const Cell = row === 0 ? 'th' : 'td';
    return (
      <tr>
        {cells.map((spans, at) => (
          <Cell class={isRight[at] ? 'right' : undefined}>{spans.map(spanOf)}</Cell>
        ))}
      </tr>
    );
  });
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a wide table scrolls, which must work by keyboard too
    <div class="table" tabIndex={0}>
      <table>
        <thead>{header}</thead>
        <tbody>{body}</tbody>
      </table>
    </div>
  );
}

function Code({ text, language }: { text: string; language: string }) {
  const isHighlighted = language !== '' && text.length <= MAX_HIGHLIGHTED;
  return (
    <pre dir="ltr">
      {language && <small class="language">{language}</small>}
      <code>{isHighlighted ? <Highlighted text={text} language={language} fallback={text} /> : text}</code>
    </pre>
  );
}

function spanOf(
  { text, bold, italic, strike, code, href, mention, group }: Span,
  at: number,
  all: readonly Span[],
): ComponentChildren {
  // If formatting splits a link's label into several spans, do not make it clickable. Each span is checked separately, so together they
  // could spell a misleading address.
  const isInParts = all[at - 1]?.href === href || all[at + 1]?.href === href;
  const isLabel = href !== undefined && text !== href;
  const isMasked = isLabel && (text === '' || isInParts || LIKE_ADDRESS.test(text));
  let drawn = code || isLabel ? sanitizeWithTabs(text) : withLinks(text, withRooms);
  if (href !== undefined && !isMasked) drawn = linkTo(href, sanitizeWithTabs(text));
  if (code) drawn = <code>{drawn}</code>;
  if (mention !== undefined) drawn = <Mention text={text} mention={mention} group={group} />;
  if (italic) drawn = <em>{drawn}</em>;
  if (strike) drawn = <s>{drawn}</s>;
  if (bold) drawn = <strong>{drawn}</strong>;
  if (!isLabel || all[at + 1]?.href === href) return drawn;
  const host = hostOf(href);
  return [drawn, ' (', isMasked || !host ? linkTo(href, host) : <bdi class="muted">{host}</bdi>, ')'];
}

/**
 * A mention, as a button that opens the person's or group's dialog. It is plain text for `@here`, and for a person who
 * was erased or is hidden from the user.
 */
function Mention({ text, mention: person, group }: { text: string; mention: number; group: number | undefined }) {
  const chat = useContext(CurrentChat);
  const profiles = useContext(Profiles);
  const name = sanitizeWithTabs(mentionText(profiles, { text, mention: person }));
  if (!group && (!person || profiles?.of(person) === null)) return <bdi class="mention">{name}</bdi>;
  const title = group ? 'Show who is in this group' : 'View profile';
  const show = () => chat?.show(group ? { group } : { person });
  return (
    <button type="button" class="mention" title={title} tabIndex={-1} onClick={show}>
      <bdi>{name}</bdi>
    </button>
  );
}

export function withLinks(text: string, drawRest = (rest: string): ComponentChildren => rest): ComponentChildren {
  return splitAtLinks(text).map((part, at) => (at % 2 === 0 ? drawRest(part) : linkTo(part)));
}

export function withRooms(text: string): ComponentChildren {
  return splitAtRooms(text).map((part, at) => (at % 2 === 0 ? part : <RoomLink key={at + part} name={part} />));
}

function linkTo(address: string, label?: string) {
  const place = withoutChatUrl(address, chatUrls);
  const isPlace = /^synod:/i.test(place);
  const where = { href: isPlace ? `#${place}` : withScheme(address), target: isPlace ? '_self' : '_blank' };
  const room = isPlace ? parseLink(place)?.room : undefined;
  const name = room && (room.includes('+') ? 'Direct message' : `Message in #${sanitizeLine(room)}`);
  return (
    <a {...where} class={name && 'place'} dir={label ? 'auto' : 'ltr'} title={label && address} rel="noreferrer">
      {label ?? name ?? address}
    </a>
  );
}

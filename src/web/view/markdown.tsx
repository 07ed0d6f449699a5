/** Renders a message's Markdown. Untrusted text only ever becomes text nodes, or links with a safe scheme. */

import type { ComponentChildren } from 'preact';
import { splitAtLinks } from '../../client/text/links';
import type { Block, Span } from '../../client/text/markdown';
import { sanitizeWithTabs } from '../../client/text/sanitize';
import { Code } from './code';

/** Matches a link label that looks like an address. Against spoofing, such a link, or one split across spans, also shows its real URL. */
const LIKE_ADDRESS = /\S[.@。]\S|:\/\//;

/** Matches `@nick`, but not the `@` inside an email address. */
const MENTION = /(?<![\p{L}\p{N}/_.-])(@[\p{L}\p{N}][\p{L}\p{N}\p{M}_-]*)/u;

export function Blocks({ blocks }: { blocks: readonly Block[] }) {
  const drawn: ComponentChildren[] = [];
  for (let at = 0; at < blocks.length; at += 1) {
    const block = blocks[at] as Block;
    const style = block.isSpaced ? 'spaced' : undefined;
    if (block.type === 'text') {
      drawn.push(
        <p class={style}>
          <bdi>{block.spans.map(spanOf)}</bdi>
        </p>,
      );
    } else if (block.type === 'code') {
      drawn.push(<Code text={sanitizeWithTabs(block.text)} language={block.language} />);
    } else if (block.type === 'quote') {
      drawn.push(
        <blockquote class={style}>
          <Blocks blocks={block.blocks} />
        </blockquote>,
      );
    } else {
      const items = [block];
      for (let next = blocks[at + 1]; next?.type === 'item'; next = blocks[at + 1]) {
        items.push(next);
        at += 1;
      }
      drawn.push(
        <ul class={style}>
          {items.map(({ mark, blocks: inner }, place) => (
            <li key={place}>
              <span>{/^[*-]$/.test(mark) ? '•' : mark}</span>
              <div>
                <Blocks blocks={inner} />
              </div>
            </li>
          ))}
        </ul>,
      );
    }
  }
  return <>{drawn}</>;
}

function spanOf({ text, bold, italic, code, href }: Span, at: number, all: readonly Span[]): ComponentChildren {
  const isInParts = all[at - 1]?.href === href || all[at + 1]?.href === href;
  const isMasked = href !== undefined && text !== href && (isInParts || LIKE_ADDRESS.test(text));
  let drawn: ComponentChildren =
    href !== undefined && !isMasked
      ? linkTo(href, sanitizeWithTabs(text))
      : code
        ? sanitizeWithTabs(text)
        : withLinks(text);
  if (code) drawn = <code>{drawn}</code>;
  if (italic) drawn = <em>{drawn}</em>;
  if (bold) drawn = <strong>{drawn}</strong>;
  return isMasked && all[at + 1]?.href !== href ? [drawn, ' (', linkTo(href), ')'] : drawn;
}

export function withLinks(text: string): ComponentChildren {
  return splitAtLinks(text).map((part, at) => (at % 2 === 0 ? withMentions(part) : linkTo(part)));
}

function withMentions(text: string): ComponentChildren {
  if (!text.includes('@')) return text;
  return text.split(MENTION).map((part, at) =>
    at % 2 === 0 ? (
      part
    ) : (
      <span key={at} class="mention">
        {part}
      </span>
    ),
  );
}

function linkTo(address: string, label?: string) {
  const place = address.replace(`${location.origin}${location.pathname}#`, '');
  const isPlace = /^synod:/i.test(place) && address.endsWith(place);
  const where = { href: isPlace ? `#${place}` : address, target: isPlace ? '_self' : '_blank' };
  return (
    <a {...where} dir={label ? 'auto' : 'ltr'} title={label && address} rel="noreferrer">
      {label ?? address}
    </a>
  );
}

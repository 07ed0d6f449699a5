/** Draws the Markdown of a message. Text of others only ever becomes text nodes, and links with a harmless scheme. */

import type { ComponentChildren } from 'preact';
import { inertWithTabs } from '../../client/text/inert';
import { splitAtLinks } from '../../client/text/links';
import type { Block, Span } from '../../client/text/markdown';

/** A text that could pass for an address. With such a label, or one in several parts, a link shows its real address. */
const LIKE_ADDRESS = /\S[.@。]\S|:\/\//;

/** @param inline whether a first paragraph goes on in the line before it */
export function Blocks({ blocks, inline }: { blocks: readonly Block[]; inline?: boolean }) {
  const drawn: ComponentChildren[] = [];
  for (let at = 0; at < blocks.length; at += 1) {
    const block = blocks[at] as Block;
    const style = block.isSpaced ? 'spaced' : undefined;
    if (block.type === 'text') {
      const spans = <bdi>{block.spans.map(spanOf)}</bdi>;
      drawn.push(inline && at === 0 ? spans : <div class={style}>{spans}</div>);
    } else if (block.type === 'code') {
      drawn.push(
        <pre dir="ltr" class={style}>
          {block.language && <small class="language">{block.language}</small>}
          <code>{inertWithTabs(block.text)}</code>
        </pre>,
      );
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
    href === undefined || isMasked ? withLinks(text, code) : linkTo(href, inertWithTabs(text));
  if (code) drawn = <code>{drawn}</code>;
  if (italic) drawn = <em>{drawn}</em>;
  if (bold) drawn = <strong>{drawn}</strong>;
  return isMasked && all[at + 1]?.href !== href ? [drawn, ' (', linkTo(href), ')'] : drawn;
}

export function withLinks(text: string, isCode = false): ComponentChildren {
  return isCode ? inertWithTabs(text) : splitAtLinks(text).map((part, at) => (at % 2 === 0 ? part : linkTo(part)));
}

function linkTo(address: string, label?: string) {
  const isPlace = /^synod:/i.test(address);
  const where = { href: isPlace ? `#${address}` : address, target: isPlace ? '_self' : '_blank' };
  return (
    <a {...where} dir={label ? 'auto' : 'ltr'} title={label && address} rel="noreferrer">
      {label ?? address}
    </a>
  );
}

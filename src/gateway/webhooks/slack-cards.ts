/** Converts a message in Slack's format to cards. `MessageReader` supplies the text of each part. Pure. */

import { type Card, mapCard, textOfCards } from '../../chat/values/cards';
import { type Fields, fieldsOf, listOf, stringOf } from '../../client/text/slack/json';
import { covers, MessageReader, repeats, type Workspace, withoutTokens } from '../../client/text/slack/slack-message';
import { labelled, lines } from '../../client/text/slack/text-layout';
import { colorOf, finished, hasFrame, tidied, withoutLeadingName } from './cards';
import { markPlain } from './plain-text';

/** Captures the name and the value of a section's field, which by custom begins with its name in bold. */
const NAMED_FIELD = /^\*\*([^*\n]+?):?\*\*(?::?\n|: |(?<=:\*\*) )(.+)$/s;

/**
 * The cards for a message of Slack's Web API. They mention only those whom the message would mention at Slack.
 * @param sent the message's `text`, `blocks`, `attachments` and `PARSING_FIELDS`, already limited in size by `truncateJson`
 * @returns undefined if the message is to be posted as text
 */
export function cardsOfSlack(sent: Fields, textBytes: number, workspace?: Workspace): readonly Card[] | undefined {
  return finished(withoutLeadingName(tidied(slackCards(sent, workspace))), textBytes);
}

/** Converts a message in Slack's format to cards that still need cleaning up (cards.ts). Text that must not notify is already escaped. */
export function slackCards(sent: Fields, workspace: Workspace = {}): readonly Card[] {
  const { text, blocks, attachments } = markPlain(sent);
  const reader = new MessageReader(workspace);
  const body = joined(bodyOf(reader, text, blocks));
  const context = textOfCards(body);
  const attached = listOf(attachments).flatMap((one) => attachmentOf(reader, fieldsOf(one), context));
  return [...body, ...attached].map((card) => mapCard(card, withoutTokens, withoutTokens));
}

/** Converts a message's blocks. Its `text` usually just summarizes them for notifications, so it is shown only if it adds something. */
function bodyOf(reader: MessageReader, mrkdwn: unknown, blocks: unknown): readonly Card[] {
  const text = reader.textBeside(mrkdwn, blocks);
  const parts = listOf(blocks).map((block) => partOf(reader, block));
  if (!parts.some(hasFrame)) return [{ text: reader.textAndBlocks(mrkdwn, blocks) }];
  return covers(textOfCards(parts), text) ? parts : [{ text }, ...parts];
}

function partOf(reader: MessageReader, value: unknown): Card {
  const block = fieldsOf(value);
  const textOf = (part: unknown) => reader.block(part, 0);
  const isLink = (one: unknown) => {
    const { type = 'button', url, visible_to_user_ids } = fieldsOf(one);
    return type === 'button' && stringOf(url) !== '' && !visible_to_user_ids;
  };
  const buttonsIn = (all: unknown) =>
    listOf(all)
      .filter(isLink)
      .map(fieldsOf)
      .map(({ text, name, url }) => ({ label: textOf(text ?? name), url: stringOf(url) }));
  const without = (all: unknown) => listOf(all).filter((one) => !isLink(one));
  if (block.type === 'header') return { title: textOf(block) };
  if (block.type === 'context') return { footer: textOf(block) };
  if (block.type === 'actions')
    return { text: textOf({ ...block, elements: without(block.elements) }), buttons: buttonsIn(block.elements) };
  if (block.type !== 'section') return { text: textOf(value) };
  const text = textOf({ ...block, fields: [], accessory: without(block.accessory) });
  return { text, fields: listOf(block.fields).map(textOf).map(fieldOf), buttons: buttonsIn(block.accessory) };
}

function fieldOf(text: string) {
  const [, name = '', value = text] = NAMED_FIELD.exec(text) ?? [];
  return { name, value };
}

/**
 * Converts one Slack attachment to cards.
 * @param context the text of the message that has the attachment
 */
function attachmentOf(reader: MessageReader, one: Fields, context: string): readonly Card[] {
  // Forwarded messages and previews of links are quoted or left out.
  if (one.is_share || one.is_msg_unfurl || one.from_url || one.original_url || one.app_unfurl_url)
    return [{ text: reader.attachment(one, context) }];
  const read = (value: unknown) => reader.mrkdwn(value);
  const pretext = { text: read(one.pretext) };
  const head = { title: read(one.title), url: read(one.title_link) };
  const body = [...bodyOf(reader, one.text, one.blocks), { text: reader.message({ files: one.files }) }];
  const fields = listOf(one.fields)
    .map(fieldsOf)
    .map(({ title, value }) => ({ name: read(title), value: read(value) }));
  const { text: actions = '', buttons } = partOf(reader, { type: 'actions', elements: one.actions });
  const footer = [one.author_name, one.footer].map(read).filter(Boolean).join(' · ');
  // `fallback` is Slack's summary of the attachment for notifications, so it is used only if there is no body.
  const fallback = textOfCards([...body, { fields }]).trim() === '' ? read(one.fallback) : '';
  const isDuplicate = repeats(fallback, context, textOfCards([pretext, head, { buttons, footer }]));
  const text = lines(isDuplicate ? '' : fallback, one.image_url ? labelled('image', '', one.image_url) : '', actions);
  const color = colorOf(one.color);
  return [pretext, ...joined([head, ...body, { text, fields, buttons, footer }]).map((card) => ({ ...card, color }))];
}

/** Merges parts into as few cards as possible without reordering them. A title, or a part that would be out of order, starts a new card. */
function joined(parts: readonly Card[]): readonly Card[] {
  const cards: Card[] = [];
  for (const part of parts.filter((one) => one.text || hasFrame(one))) {
    const last = cards.at(-1);
    const { text = '', fields = [], buttons = [], footer = '' } = last ?? {};
    const hasEnded = buttons.length > 0 || footer !== '';
    const isTooLate = part.text ? hasEnded || fields.length > 0 : part.fields?.length && hasEnded;
    if (!last || part.title || isTooLate) cards.push(part);
    else
      cards[cards.length - 1] = {
        ...last,
        text: lines(text, part.text ?? ''),
        fields: [...fields, ...(part.fields ?? [])],
        buttons: [...buttons, ...(part.buttons ?? [])],
        footer: lines(footer, part.footer ?? ''),
      };
  }
  return cards;
}

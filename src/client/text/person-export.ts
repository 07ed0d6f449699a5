/** Fetches a copy of everything that is stored about one person, as the entries of a zip file (ADR 91). */

import { type Attachment, safeName } from '../../chat/values/attachments';
import { eventsOf } from '../../chat/values/events';
import { isConversation } from '../../chat/values/names';
import { counted } from '../../lib/format';
import { EXPORT_PARTS } from '../../protocol/wire/client';
import type { MessageEvent } from '../session/events';
import { eventOf } from '../session/log-events';
import type { ReplyTo } from '../session/queries';
import { TransferError, type Transfers } from '../session/transfers';
import { clockOf, dateOf, localTimeZone } from './dates';

/** The maximum number of files in a zip archive without the ZIP64 extension. Some programs unpack no more than that. */
const MAX_LISTED_FILES = 65_535;
const LOSS = 'a damaged disk has lost messages of this chat, whose authors are unknown';

/**
 * Yields the entries of the zip file. Each must be read to its end before the next is requested.
 * @param grant the log position of the `export-person` command that authorized the export
 * @param onIncomplete receives the reason if the export may be incomplete
 * @throws TransferError
 */
export function* exportEntries(transfers: Transfers, grant: number, onIncomplete: (why: string) => void) {
  const files = new Map<string, Attachment>();
  async function* pages() {
    const encoder = new TextEncoder();
    let hasLoss = false;
    for (let from: ReplyTo<'export'>['next'] = { room: 0, index: 0 }; from;) {
      const page: ReplyTo<'export'> = await transfers.sendQuery<'export'>({ type: 'export', grant, from });
      const messages = eventsOf(page.runs).map(eventOf) as MessageEvent[];
      if (page.photo) files.set(page.photo.name, page.photo);
      for (const message of messages) if (message.file) files.set(pathOf(message, message.file), message.file);
      if (page.profile) yield encoder.encode(`${page.profile}Times are in ${localTimeZone()}.\n`);
      yield encoder.encode(messages.map(formatMessage).join(''));
      hasLoss ||= page.hasLoss;
      from = page.next;
    }
    if (!hasLoss) return;
    onIncomplete(LOSS);
    yield encoder.encode(`\nTHIS COPY MAY BE INCOMPLETE: ${LOSS}.\n`);
  }
  const missing: string[] = [];
  async function* content(name: string, { id, bytes }: Attachment) {
    try {
      yield* transfers.download(id, 0, bytes);
    } catch (error) {
      if (!(error instanceof TransferError && ['no-such-file', 'damaged'].includes(error.code))) throw error;
      missing.push(`${name}: ${error.message}\n`);
    }
  }
  yield { name: 'messages.txt', input: pages() };
  for (const [part, room] of Object.entries(EXPORT_PARTS))
    yield { name: `${part}.txt`, input: linesFrom(transfers, grant, room) };
  for (const [name, file] of files) yield { name, input: content(name, file) };
  if (files.size >= MAX_LISTED_FILES) onIncomplete(`some programs unpack only ${MAX_LISTED_FILES} of its files`);
  if (missing.length === 0) return;
  onIncomplete(`${counted(missing.length, 'file')} could not be read; see INCOMPLETE.txt in the archive`);
  yield { name: 'INCOMPLETE.txt', input: `These files are empty or cut short:\n${missing.join('')}` };
}

/** Fetches one of the `EXPORT_PARTS`, which the server formats. */
async function* linesFrom(transfers: Transfers, grant: number, room: number) {
  for (let from: ReplyTo<'export'>['next'] = { room, index: 0 }; from;) {
    const { profile, next }: ReplyTo<'export'> = await transfers.sendQuery<'export'>({ type: 'export', grant, from });
    yield new TextEncoder().encode(profile);
    from = next;
  }
}

function pathOf({ position }: MessageEvent, { name }: Attachment): string {
  return `files/${position}-${safeName(name)}`;
}

/**
 * Formats a message as a heading line with the text below it. The text is indented, so that a program can tell where
 * each message begins.
 */
function formatMessage(message: MessageEvent): string {
  const { room, index, time, text, target, edited, action, file } = message;
  const place = `${dateOf(time)} ${clockOf(time)} ${isConversation(room) ? 'to ' : 'in #'}${room}, message ${index}`;
  const facts = [place, target && `reply to ${target}`, edited && 'edited', file && `with ${pathOf(message, file)}`];
  return `\n${facts.filter(Boolean).join(', ')}\n  ${action ? '/me ' : ''}${text.replaceAll('\n', '\n  ')}\n`;
}

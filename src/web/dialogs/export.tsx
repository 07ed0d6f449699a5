/** The button that downloads a copy of a person's profile, messages and files. */

import { makeZip } from 'client-zip';
import { PersonExport } from '../../client/text/person-export';
import type { Chat } from '../core/chat';
import { Button, type Outcome } from './controls';
import { Entry } from './layout';
import { useDialogContext } from './queries';

/** How long the browser may take to start saving the copy. */
const SAVE_MS = 600_000;

export function ExportEntry({ who, nick }: { who: number; nick: string }) {
  const { chat } = useDialogContext();
  const isOwn = who === chat.model.person;
  const title = `Export ${isOwn ? 'your' : 'their'} messages and files`;
  return (
    <Entry title={title} detail="A zip file. It may take minutes; keep this tab open">
      <Button
        label="Export"
        confirmText={!isOwn && `The copy includes what ${nick} wrote in direct messages. They will be told.`}
        action={() => save(chat, who, `${nick}.zip`)}
      />
    </Entry>
  );
}

async function save(chat: Chat, who: number, name: string): Promise<Outcome> {
  const granted = await chat.requests.post({ type: 'export-person', who });
  if (granted.type === 'error') return granted;
  const copy = new PersonExport(chat.client.transfers, granted.position);
  const failure = (message: string): Outcome => {
    // The dialog may have been closed meanwhile.
    chat.toasts.add(message, true);
    return { type: 'error', code: 'not-saved', message };
  };
  try {
    // Browsers keep large blobs on disk, so only one part at a time is in this tab's memory.
    const [reader, parts] = [makeZip(copy.entries()).getReader(), [] as Blob[]];
    for (let part = await reader.read(); !part.done; part = await reader.read())
      parts.push(new Blob([part.value as BlobPart]));
    const zip = new Blob(parts, { type: 'application/zip' });
    // A blob that the browser had no space for fails only when it is read.
    await zip.slice(-1).arrayBuffer();
    const href = URL.createObjectURL(zip);
    Object.assign(document.createElement('a'), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), SAVE_MS);
  } catch (error) {
    return failure(`${name} was not saved: ${(error as Error).message}`);
  }
  return copy.problems.size > 0 ? failure(`${name} is incomplete: ${[...copy.problems].join('; ')}`) : granted;
}

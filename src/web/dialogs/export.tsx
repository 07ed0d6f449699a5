/** The button that downloads a copy of everything that is stored about a person. */

import { downloadZip } from 'client-zip';
import { exportEntries } from '../../client/text/person-export';
import { Button, type Outcome } from './controls';
import { Entry } from './layout';
import { useDialogContext } from './queries';

export function ExportEntry({ who, nick }: { who: number; nick: string }) {
  const { requests, client, model, toasts } = useDialogContext().chat;
  const save = async (): Promise<Outcome> => {
    const granted = await requests.post({ type: 'export-person', who });
    if (granted.type === 'error') return granted;
    // Report problems as toasts, because the export is slow and the dialog may have been closed in the meantime.
    const warn = (why: string) => toasts.add(`The export may be incomplete: ${why}.`, true);
    try {
      const zip = await downloadZip(exportEntries(client.transfers, granted.position, warn)).blob();
      const href = URL.createObjectURL(zip);
      Object.assign(document.createElement('a'), { href, download: `${nick}.zip` }).click();
      setTimeout(() => URL.revokeObjectURL(href), 60_000);
    } catch {
      toasts.add('The export failed, and nothing was saved. Try again, or ask an admin.', true);
    }
  };
  const prompt = who !== model.person && `The copy includes what ${nick} wrote in direct messages. They will be told.`;
  return (
    <Entry
      title="Export all data"
      detail="A zip file with messages, files, activity and settings. It may take minutes; keep this tab open"
    >
      <Button label="Export" confirmText={prompt} action={save} />
    </Entry>
  );
}

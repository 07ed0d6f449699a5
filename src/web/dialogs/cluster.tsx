/** The dialogs about the cluster: the status of its servers and backups, and the audit log of admin actions. */

import { useState } from 'preact/hooks';
import { dateTimeOf } from '#local-times';
import { shownDiskEvents } from '../../chat/values/disk-events';
import { AUDIT_ROOM } from '../../chat/values/names';
import { backupFacts } from '../../chat/values/restore-test';
import { healthFacts, votes } from '../../client/text/cluster';
import { counted, formatDuration } from '../../lib/format';
import { Avatar } from '../view/avatar';
import { useAnswer } from '../view/use-answer';
import { Button } from './controls';
import { facts, formatRefusalMessage, relative } from './format';
import { DialogHeader, Entry, Group, Placeholder, Tile } from './layout';
import { useDialogContext, useNames, useRows } from './queries';

const AUDIT_MESSAGES = 50;

/** How often the servers' status is polled. It is not replicated state, so it cannot be subscribed to. */
const POLL_MS = 3000;

/** Fetches the servers' status and the open health notices, and builds a summary of them once both have arrived. */
export function useHealth() {
  const { chat } = useDialogContext();
  const cluster = useAnswer(chat, { type: 'cluster' }, POLL_MS);
  const { rows: [row] = [], refusal } = useRows('health', {});
  // While disconnected, the last response is stale and is not shown.
  if (!row || cluster?.type !== 'cluster' || chat.model.connection.server === 0) return { refusal };
  const { servers, leader } = cluster;
  const { lastBackup, alerts: notices } = row;
  const up = servers.filter(votes).length;
  const isDegraded = up < servers.length || leader === 0 || notices.length > 0 || lastBackup === 0;
  const health = up <= servers.length / 2 ? 'down' : isDegraded ? 'degraded' : 'healthy';
  const backup = lastBackup ? `${relative(lastBackup, chat.model.time)} (${dateTimeOf(lastBackup)})` : 'never';
  const summary = {
    picture: <Tile icon={health === 'healthy' ? 'check' : 'alert'} health={health} />,
    title: healthFacts(up, servers.length, leader)
      .join('; ')
      .replace(/^./, (letter) => letter.toUpperCase()),
    detail: facts(`Last backup: ${backup}`, notices.length > 0 && counted(notices.length, 'open health notice')),
  };
  return { cluster, notices, summary, hasBackup: lastBackup > 0 };
}

export function Servers() {
  const { cluster, notices, summary, refusal, hasBackup } = useHealth();
  const { requests, model } = useDialogContext().chat;
  const { rows: backups = [] } = useRows('backups', {});
  if (!summary) return <Placeholder refusal={refusal} />;
  const { servers, server: connectedTo } = cluster;
  const diskEvents = shownDiskEvents([{ alerts: notices }]);
  const acknowledge = async () => {
    const outcomes = await Promise.all(
      diskEvents.map((shown) => requests.post({ type: 'acknowledge-incident', shown })),
    );
    return outcomes.find(({ type }) => type === 'error');
  };
  return (
    <>
      <DialogHeader {...summary} />
      <Group hint="Whoever runs the servers makes backups, with the command “synod backup”.">
        {!hasBackup && <Entry picture={<Tile icon="alert" health="degraded" />} title="No backup has been made yet" />}
        {backups.map((backup) => (
          <Entry
            key={backup.subject}
            picture={<Tile icon="server" health={backup.test === 'passed' ? 'healthy' : 'degraded'} />}
            title={`Backup to ${backup.subject}`}
            detail={facts(...backupFacts(backup, (time) => relative(time, model.time)))}
          />
        ))}
        {notices.length === 0 && <p class="nothing">No health notices about hosts, disks, certificates or paging.</p>}
        {notices.map((text) => (
          <Entry key={text} picture={<Tile icon="alert" health="degraded" />} title={text} />
        ))}
        {diskEvents.length > 0 && (
          <Entry title="Disk events stay here until an admin acknowledges them">
            <Button label="Acknowledge" action={acknowledge} />
          </Entry>
        )}
      </Group>
      <Group hint="A message is delivered only after a majority of the servers has stored it.">
        {servers.map((server) => {
          const { id, state, clients, lag, silentMs } = server;
          return (
            <Entry
              key={id}
              picture={
                <Tile icon="server" health={votes(server) ? 'healthy' : state === 'silent' ? 'down' : 'degraded'} />
              }
              title={`Server ${id}`}
              tags={[state.replace('-', ' '), id === connectedTo && 'your server']}
              detail={
                state === 'silent'
                  ? `No response for ${formatDuration(silentMs)}`
                  : facts(lag === 0 ? 'Up to date' : `${counted(lag, 'round')} behind`, counted(clients, 'connection'))
              }
            />
          );
        })}
      </Group>
    </>
  );
}

export function Audit() {
  // The pages of the audit log that the user has visited, each as the `before` index of its query. The last one is on screen.
  const [pages, setPages] = useState([0]);
  const named = useNames();
  const page = useAnswer(useDialogContext().chat, {
    type: 'history',
    room: AUDIT_ROOM,
    before: pages.at(-1) ?? 0,
    limit: AUDIT_MESSAGES,
  });
  if (page?.type !== 'history') return <Placeholder refusal={page && formatRefusalMessage(page.message)} />;
  const [first] = page.messages;
  return (
    <>
      <Group hint="Only admins see this.">
        {!first && <p class="nothing">No admin actions yet.</p>}
        {page.messages.toReversed().map(({ position, nick, author, text, time }) => (
          <Entry
            key={position}
            picture={<Avatar of={{ nick, author }} />}
            title={`${named({ nick, author })} ${text}`}
            detail={dateTimeOf(time)}
          />
        ))}
      </Group>
      <div class="ends">
        <button type="button" disabled={pages.length === 1} onClick={() => setPages(pages.slice(0, -1))}>
          Newer
        </button>
        <button
          type="button"
          disabled={!page.more}
          onClick={() => setPages([...new Set([...pages, first?.index ?? 0])])}
        >
          Older
        </button>
      </div>
    </>
  );
}

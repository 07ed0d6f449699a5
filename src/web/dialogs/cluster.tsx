/** The dialogs about the cluster: the status of its servers, and the audit log of admin actions. */

import { useState } from 'preact/hooks';
import { AUDIT_ROOM } from '../../chat/names';
import { healthFacts, votes } from '../../client/text/cluster';
import { clockOf, dateOf } from '../../client/text/dates';
import { counted, formatDuration } from '../../lib/format';
import { Avatar } from '../view/avatar';
import { useAnswer } from '../view/use-answer';
import { facts, formatRefusalMessage } from './format';
import { DialogHeader, Entry, Group, Placeholder, Tile } from './layout';
import { useDialogContext } from './queries';

const AUDIT_MESSAGES = 50;

/** The state of the servers is not replicated, so it cannot be subscribed to. */
const POLL_MS = 3000;

export function Servers() {
  const context = useDialogContext();
  const cluster = useAnswer(context.chat, { type: 'cluster' }, POLL_MS);
  // While disconnected, the last response is stale and is not shown.
  if (cluster?.type !== 'cluster' || context.chat.model.connection.server === 0)
    return <Placeholder refusal={cluster?.type === 'error' ? formatRefusalMessage(cluster.message) : undefined} />;
  const { servers, server: connectedTo, leader } = cluster;
  const up = servers.filter(votes).length;
  const health = up <= servers.length / 2 ? 'down' : up < servers.length || leader === 0 ? 'degraded' : 'healthy';
  const [title = '', ...rest] = healthFacts(up, servers.length, leader).map(
    (part) => part.charAt(0).toUpperCase() + part.slice(1),
  );
  return (
    <>
      <DialogHeader
        picture={<Tile icon={health === 'healthy' ? 'check' : 'alert'} health={health} />}
        title={title}
        detail={facts(...rest)}
      />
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
                  : facts(lag === 0 ? 'Up to date' : `${counted(lag, 'round')} behind`, counted(clients, 'client'))
              }
            />
          );
        })}
      </Group>
    </>
  );
}

export function Audit() {
  // The pages visited so far, each stored as the `before` index of its history query. The last one is on screen.
  const [pages, setPages] = useState([0]);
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
            title={`${nick} ${text}`}
            detail={`${dateOf(time)} ${clockOf(time)}`}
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

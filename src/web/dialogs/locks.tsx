/** The dialog that shows each lock's holder and waiters. */

import { useMemo, useState } from 'preact/hooks';
import type { RowOf } from '../../chat/api/queries';
import { whoOf } from '../../client/text/names';
import { pushTo } from '../../lib/multimap';
import { Avatar } from '../view/avatar';
import { Filter } from '../view/filter';
import { Button, Field, Form } from './controls';
import { facts, relative } from './format';
import { Entry, FEW_ROWS, Group, List, normalizeName } from './layout';
import { useDialogContext, useNames, useRows } from './queries';
import { useRoomName } from './room';

type Claim = RowOf<'locks'>;

/** How many entries of a lock's queue (the holder, then the waiters) are shown until the user expands it. */
const FIRST_CLAIMS = 4;

export function Locks() {
  const { chat, me } = useDialogContext();
  const [typed, setTyped] = useState('');
  const part = typed.trim().toLowerCase();
  const { rows, refusal } = useRows('locks', {});
  // Also look up the typed lock name directly: the list may be refused as too long, and has only locks visible in the user's rooms.
  const named = useRows('locks', part ? { name: part } : undefined).rows;
  const bots = useRows('bots', {}).rows ?? [];
  const room = useRoomName() ?? '';
  const locks = useMemo(() => {
    const others = rows?.filter(({ name }) => name.includes(part) && name !== named?.[0]?.name) ?? [];
    const byName = new Map<string, Claim[]>();
    for (const claim of [...(named ?? []), ...others]) pushTo(byName, claim.name, claim);
    return Array.from(byName, ([name, claims]) => ({ name, claims }));
  }, [rows, named, part]);
  const take = (name: string, text: string) =>
    chat.requests.post({ type: 'lock', name, claim: '', room, text, leaseMs: 0, wait: true });
  const mayEnd = (claim: Claim) =>
    me !== undefined &&
    (me.admin ||
      claim.person === me.person ||
      me.moderatorOf.includes(claim.room) ||
      bots.some(({ person }) => person === claim.person));
  return (
    <>
      {me && (
        <Group hint="A lock tells others that you are using a shared resource. You hold it until you release it. If it is taken, you wait in a queue.">
          <Form label="Acquire" look="primary" action={(value) => take(normalizeName(value('name')), value('why'))}>
            <Field label="Lock" name="name" required placeholder="staging" />
            <Field label="Reason (optional)" name="why" placeholder="A test run" autocapitalize="sentences" />
          </Form>
        </Group>
      )}
      {(typed !== '' || locks.length > FEW_ROWS) && <Filter label="Find a lock" value={typed} onInput={setTyped} />}
      <List
        title="In use"
        rows={(rows ?? named) && locks}
        refusal={refusal}
        empty={part === '' ? 'Nobody holds a lock.' : 'Nobody holds a lock with that name.'}
      >
        {({ name, claims }) => {
          const mayWait = me && !claims.some(({ person, claim }) => person === me.person && claim === '');
          return (
            <>
              <Entry icon="key" title={name} tags={[claims.length > 1 && `${claims.length - 1} waiting`]}>
                {mayWait && <Button label="Wait in the queue" of={name} action={() => take(name, '')} />}
              </Entry>
              <Queue claims={claims} mayEnd={mayEnd} />
            </>
          );
        }}
      </List>
    </>
  );
}

function Queue({ claims, mayEnd }: { claims: readonly Claim[]; mayEnd(claim: Claim): boolean }) {
  const { requests, model } = useDialogContext().chat;
  const named = useNames();
  const [isWhole, setWhole] = useState(false);
  return (
    <ol class="queue">
      {claims.map((one, at) => {
        const { name, nick, person, holds, since, leaseMs, claim, room, text } = one;
        const isOwn = person === model.person && leaseMs === 0;
        if (!isWhole && at >= FIRST_CLAIMS && !isOwn) return null;
        const unlock = () => requests.post({ type: 'unlock', name, claim, nick: person });
        const loss = holds
          ? `will lose the lock ${name}, but may still be using what it protects`
          : `will be removed from the queue for ${name}`;
        return (
          <li key={`${person} ${since} ${claim}`}>
            <Entry
              picture={<Avatar of={whoOf(one)} size="small" />}
              title={named(whoOf(one))}
              tags={[holds ? 'holds it' : `waiting (${at})`, leaseMs > 0 && 'program']}
              detail={facts(text, relative(since, model.time), room && `#${room}`)}
            >
              {isOwn && <Button label={holds ? 'Release' : 'Stop waiting'} of={name} action={unlock} />}
              {!isOwn && mayEnd(one) && (
                <Button
                  label={holds ? 'Force release' : 'Remove'}
                  of={`${nick}, ${name}`}
                  look="danger"
                  confirmText={`${named(whoOf(one))} ${loss}.`}
                  action={unlock}
                />
              )}
            </Entry>
          </li>
        );
      })}
      {!isWhole && claims.length > FIRST_CLAIMS && (
        <li>
          <button type="button" class="entry onward" onClick={() => setWhole(true)}>
            Show the whole queue
          </button>
        </li>
      )}
    </ol>
  );
}

/** The dialogs for the user's own profile and notification settings. */

import { fold, roomLabel } from '../../chat/names';
import { NO_ROOM, roomsOf } from '../../client/model/rooms';
import { ignoredAfter } from '../../client/text/relevance';
import type { Chat } from '../chat';
import { type PushState, pushState } from '../push';
import { Avatar } from '../view/avatar';
import { Button, Field, Form, type Outcome, Switch, useSetting } from './controls';
import { formatPresence, roleOf } from './format';
import { DialogHeader, DialogLink, Entry, Group, List, normalizeName, Summary } from './layout';
import { useDialogContext } from './queries';

export function Profile() {
  const { chat, me } = useDialogContext();
  const { requests, model } = chat;
  const { nick } = model;
  return (
    <>
      <DialogHeader
        picture={<Avatar nick={nick} />}
        title={nick}
        tags={[me && roleOf(me)]}
        detail={me && formatPresence(me)}
      />
      <Group>
        <Form
          label="Save"
          of="Username"
          done="Saved."
          action={(value) => requests.post({ type: 'nick', nick: normalizeName(value('nick')) })}
        >
          <Field label="Username" name="nick" required defaultValue={nick} />
        </Form>
        {me?.away ? (
          <Entry title="You are away" detail={me.away}>
            <Button label="I am back" action={() => requests.post({ type: 'away', text: '' })} />
          </Entry>
        ) : (
          <Form label="Set away" action={(value) => requests.post({ type: 'away', text: value('text') || 'away' })}>
            <Field label="Away message" name="text" placeholder="At lunch until two" autocapitalize="sentences" />
          </Form>
        )}
      </Group>
      <Group>
        <DialogLink to="notifications" detail="Mentions, keywords and ignored people" />
        <DialogLink to="devices" detail="Add a phone, an IRC client or a program" />
        <DialogLink to="invite" detail="With a link or a QR code" />
        <DialogLink to="servers" detail="Status of the servers that run this chat" />
        {me?.admin && <DialogLink to="audit" detail="What admins did, and who invited whom" />}
      </Group>
    </>
  );
}

async function prefer(chat: Chat, key: string, text: string): Promise<Outcome> {
  const message = await chat.prefer(key, text, true);
  return message === '' ? undefined : { type: 'error', code: 'not-set', message };
}

export async function ignore(chat: Chat, nick: string, on: boolean): Promise<Outcome> {
  const { preferences, nick: ownNick } = chat.model;
  const after = ignoredAfter(preferences.ignored, { type: on ? 'ignore' : 'unignore', nick }, ownNick);
  return 'say' in after
    ? { type: 'error', code: 'not-set', message: after.say }
    : prefer(chat, 'ignored', after.ignored.join(' '));
}

/** The drop-down for a room's notification level. */
export function LevelChoice({ room, title }: { room: string; title: string }) {
  const { model, requests } = useDialogContext().chat;
  const value = model.rooms.get(fold(room))?.level ?? 'mentions';
  const { shown, choose, note } = useSetting(value, (level) => requests.post({ type: 'level', room, level }));
  return (
    <div class="entry">
      <label class="setting">
        <Summary title={title} />
        <select value={shown} onChange={({ currentTarget }) => choose(currentTarget.value as typeof value)}>
          <option value="all">All messages</option>
          <option value="mentions">Mentions</option>
          <option value="muted">Nothing</option>
        </select>
      </label>
      {note}
    </div>
  );
}

const REACH: Readonly<Record<PushState, string>> = {
  off: '',
  trying: '',
  on: ', even when this tab is closed',
  failed: ', but only while this tab is open',
};

export function Notifications() {
  const { chat } = useDialogContext();
  const { notify, joins, highlights, ignored } = chat.model.preferences;
  return (
    <>
      <Group title="In this browser">
        <Switch
          title="Notify me"
          detail={`About mentions, direct messages, and the rooms that you choose below${REACH[pushState]}`}
          value={notify !== 'off'}
          set={(on) => prefer(chat, 'notify', on ? 'desktop' : 'off')}
        />
        <Switch
          title="Show who joins and leaves"
          value={joins === 'on'}
          set={(on) => prefer(chat, 'joins', on ? 'on' : 'off')}
        />
        <Form label="Save" of="Words" done="Saved." action={(value) => prefer(chat, 'highlights', value('words'))}>
          <Field
            label="Words that count as a mention"
            name="words"
            placeholder="deploy, outage"
            defaultValue={highlights.join(', ')}
          />
        </Form>
      </Group>
      <List
        title="On all your devices"
        rows={roomsOf(chat.model).filter(({ name }) => name !== NO_ROOM)}
        empty="You are not in any room."
        filter="Find a room"
      >
        {({ name }) => <LevelChoice room={name} title={roomLabel(name)} />}
      </List>
      <Group title="People you ignore" hint="Their messages are hidden in this browser. They are not notified.">
        {ignored.map((nick) => (
          <Entry key={nick} picture={<Avatar nick={nick} />} title={nick}>
            <Button label="Stop ignoring" of={nick} action={() => ignore(chat, nick, false)} />
          </Entry>
        ))}
        <Form label="Ignore" action={(value) => ignore(chat, normalizeName(value('nick')), true)}>
          <Field label="Username to ignore" name="nick" required />
        </Form>
      </Group>
    </>
  );
}

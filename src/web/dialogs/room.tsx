/** The dialog for the current room's settings. The servers report what the user may change. */

import type { RowOf } from '../../chat/api/queries';
import { DAY_MS } from '../../chat/values/limits';
import { isConversation } from '../../chat/values/names';
import { retentionText } from '../../chat/values/retention';
import { counted } from '../../lib/format';
import { leaveRoom } from '../../ui/drafts';
import { formatMemberCount } from '../../ui/room';
import { NO_ROOM } from '../../ui/rooms';
import { focusRoom } from '../core/focus';
import { Button, Field, Form, type Outcome, SaveForm, Switch } from './controls';
import { DialogHeader, DialogLink, Entry, Group, normalizeName, Placeholder } from './layout';
import { useDialogContext, useRows } from './queries';

type Settings = RowOf<'settings'>;

export const TOPIC_INPUT = { name: 'topic', placeholder: 'What is it about?', autocapitalize: 'sentences' } as const;

/** The name of the current room; undefined if a direct conversation or no room is shown. */
export function useRoomName(): string | undefined {
  const { name } = useDialogContext().chat.model.current;
  return name === NO_ROOM || isConversation(name) ? undefined : name;
}

export function useSettings() {
  const name = useRoomName();
  const settings = useRows('settings', name ? { room: name } : undefined);
  return name === undefined ? { refusal: 'Open a room first.' } : settings;
}

/** Whether the user may add people, bots and webhooks to the room. */
export function mayAddMembers({ mayModerate, options }: Settings): boolean {
  return mayModerate || !options.includes('invite-only');
}

export function Room() {
  const { chat } = useDialogContext();
  const { requests, model } = chat;
  const { name: room, topic, people, isPrivate, preview } = model.current;
  const hasLocks = useRows('locks', {}).rows?.some((claim) => claim.room === room);
  const { rows: [settings] = [], refusal } = useSettings();
  const chatMs = useChatRetention();
  if (isConversation(room))
    return chatMs === undefined ? <Placeholder /> : <p class="hint">Direct messages are kept {keptFor(chatMs)}.</p>;
  if (useRoomName() === undefined) return <Placeholder refusal={refusal} />;
  return (
    <>
      <DialogHeader
        icon={isPrivate ? 'lock' : 'hash'}
        title={room}
        tags={[isPrivate ? 'private' : 'public', settings?.options.includes('archived') && 'archived']}
        detail={topic}
      />
      {settings?.mayModerate && (
        <Group>
          <SaveForm of="Topic" action={(value) => requests.post({ type: 'topic', room, text: value('topic') })}>
            <Field label="Topic" defaultValue={topic} {...TOPIC_INPUT} />
          </SaveForm>
        </Group>
      )}
      <Group>
        <DialogLink
          to="members"
          detail={!preview && (people.length === 1 ? '1 member' : `${formatMemberCount(model.current)} members`)}
        />
        {settings && mayAddMembers(settings) && !preview && <DialogLink to="bots" detail="Let programs post here" />}
        {hasLocks && <DialogLink to="locks" detail="Who is using what" />}
      </Group>
      {!settings && <Placeholder refusal={refusal} />}
      {settings && (settings.mayModerate ? <Options {...settings} /> : <OptionsSummary {...settings} />)}
      {settings && <Retention {...settings} />}
      {!preview && <LifecycleControls room={room} settings={settings} />}
    </>
  );
}

const inDays = (ms: number) => Number((ms / DAY_MS).toPrecision(12));

/** A read-only summary of the room's rules, for users who cannot change them. */
function OptionsSummary({ options }: Settings) {
  const posters = options.includes('announcements')
    ? 'Moderators. Everybody can react, and reply in threads'
    : 'All members';
  return (
    <Group title="Options" hint="Only the room’s moderators can change these.">
      <Entry title="Who can post" detail={options.includes('archived') ? 'Nobody' : posters} />
    </Group>
  );
}

function Options({ name: room, options }: Settings) {
  const { chat, me } = useDialogContext();
  const { requests } = chat;
  const option = (name: Settings['options'][number]) => ({
    value: options.includes(name),
    set: (on: boolean) => requests.post({ type: 'set-room-option', room, option: name, on }),
  });
  return (
    <Group title="Options">
      <Switch
        title="Private"
        detail="Only people who are invited can see it and join"
        confirmOff={`Everyone in the chat will be able to read the entire history of #${room}.`}
        {...option('invite-only')}
      />
      <Switch
        title="Announcements"
        detail="Only moderators start messages. Everybody reacts, and replies in threads"
        {...option('announcements')}
      />
      {me?.admin && <Switch title="New people join automatically" {...option('auto-join')} />}
    </Group>
  );
}

const keptFor = (ms: number) => (ms > 0 ? `for ${retentionText(ms)}` : 'without a time limit');

export function useChatRetention(): number | undefined {
  return useRows('chat-retention', {}).rows?.[0]?.ageMs;
}

function Retention({ name, retentionMs, mayDeleteHistory }: Settings) {
  const chatMs = useChatRetention() ?? 0;
  if (!mayDeleteHistory) return <p class="hint">Messages are kept {keptFor(retentionMs)}.</p>;
  const hint = `Older messages are deleted for everybody. If the field is empty, they are kept ${keptFor(chatMs)}.`;
  return <RetentionForm room={name} hint={hint} ageMs={retentionMs === chatMs ? 0 : retentionMs} />;
}

/** The form that sets how long a room keeps messages. Without `room`, it sets the retention of the whole chat. */
export function RetentionForm({ room, hint, ageMs }: { room?: string; hint: string; ageMs: number }) {
  const { requests } = useDialogContext().chat;
  const retain = (value: (name: string) => string, confirmed: boolean) => {
    const change = { ageMs: Math.round(Number(value('days')) * DAY_MS), confirmed };
    if (room) return requests.post({ type: 'retain', room, ...change });
    return requests.post({ type: 'set-chat-retention', ...change });
  };
  return (
    <Group title={room ? 'Keep at most' : 'Retention of the whole chat'} hint={hint}>
      <SaveForm of="Message retention" verb="Delete" action={retain}>
        <Field
          name="days"
          label="Days"
          type="number"
          min={0}
          max={100_000}
          step="any"
          placeholder="No limit"
          defaultValue={ageMs > 0 ? String(inDays(ageMs)) : ''}
        />
      </SaveForm>
    </Group>
  );
}

/** The controls for renaming, archiving, leaving and deleting the room. */
function LifecycleControls({ room, settings }: { room: string; settings: Settings | undefined }) {
  const { chat } = useDialogContext();
  const { requests, model } = chat;
  const isArchived = settings?.options.includes('archived');
  const closing = (outcome: Outcome) => {
    // A user who was kicked is no longer a member, so leaving only has to remove the room from the local model.
    const isOut = outcome?.type === 'error' && outcome.code === 'not-in-room';
    if (isOut) chat.act((now) => leaveRoom(now, room));
    else if (outcome?.type === 'error') return outcome;
    chat.show(undefined);
    return void focusRoom();
  };
  return (
    <Group title="This room">
      {settings?.mayDelete && (
        <>
          <Form
            label="Rename"
            done="Renamed. Links with the old name still work."
            action={(value) => requests.post({ type: 'rename-room', room, name: normalizeName(value('name')) })}
          >
            <Field label="Name" name="name" required defaultValue={room} />
          </Form>
          <Entry title={isArchived ? 'Archived' : 'Archive the room'} detail="It can be read, but nobody can post">
            <Button
              label={isArchived ? 'Unarchive' : 'Archive'}
              action={() => requests.post({ type: 'set-room-option', room, option: 'archived', on: !isArchived })}
            />
          </Entry>
        </>
      )}
      <Entry title="Leave the room" detail="On all your devices">
        <Button
          label="Leave"
          look="danger"
          confirmText={model.current.isPrivate && `#${room} is private. You may need a new invitation to come back.`}
          action={() => requests.post({ type: 'leave', room, text: '' }).then(closing)}
        />
      </Entry>
      {settings?.mayDelete && (settings.mayDeleteHistory || settings.messages === 0) && (
        <Entry title="Delete the room" detail="For everybody. This cannot be undone">
          <Button
            label="Delete"
            look="danger"
            confirmText={`This deletes #${room} with ${counted(settings.messages, 'message')} and its files, for everybody.`}
            action={({ confirmed }) => requests.post({ type: 'delete-room', room, confirmed }).then(closing)}
          />
        </Entry>
      )}
    </Group>
  );
}

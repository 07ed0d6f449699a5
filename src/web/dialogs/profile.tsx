/** The dialogs for the user's own profile, notifications and theme. */

import type { RowOf } from '../../chat/api/queries';
import { MAX_PROFILE_UNITS } from '../../chat/values/display-names';
import { MAX_PAUSE_MINUTES } from '../../chat/values/limits';
import { clockOf, dateOf, endOfDay, localTimeZone } from '../../client/text/dates';
import { formatStatus } from '../../client/text/names';
import { formatPauseEnd } from '../../ui/settings';
import { isGuest } from '../core/catalog';
import type { Chat } from '../core/chat';
import { type PushState, pushState } from '../core/push';
import { load, save } from '../core/storage';
import { canNotify } from '../view/bell';
import { MailAddress, NotificationTest } from './channels';
import { Button, Field, Form, type Outcome, SaveForm, Select, Switch } from './controls';
import { ExportEntry } from './export';
import { formatPresence, roleOf } from './format';
import { DialogHeader, DialogLink, Entry, Group, normalizeName, Summary } from './layout';
import { Pagers } from './pagers';
import { PhotoEntry } from './pictures';
import { useDialogContext } from './queries';

export function Profile() {
  const { chat, me } = useDialogContext();
  const { requests, model } = chat;
  const { nick, person } = model;
  return (
    <>
      <DialogHeader title={nick} person={person} tags={[me && roleOf(me)]} detail={me && formatPresence(me)} />
      {me && <ProfileForm profile={me.profile} />}
      <Group>
        <PhotoEntry />
        {!isGuest(chat) && (
          <SaveForm
            of="Username"
            action={(value) => requests.post({ type: 'nick', nick: normalizeName(value('nick')) })}
          >
            <Field label="Username" name="nick" required defaultValue={nick} />
          </SaveForm>
        )}
      </Group>
      <Group>
        <DialogLink to="status" detail="Such as a holiday, with its last day" />
        <DialogLink to="notifications" detail="E-mail, quiet hours, keywords and ignored people" />
        <DialogLink to="devices" detail="Add a phone, an IRC client or a program" />
        <ExportEntry who={person} nick={nick} />
      </Group>
    </>
  );
}

export function Status() {
  const { requests, model } = useDialogContext().chat;
  const own = model.profiles?.of(model.person);
  const end = own?.statusUntil;
  const endDay = end ? dateOf(end) : '';
  const endTime = end && end !== endOfDay(endDay) ? clockOf(end) : '';
  const set = async (value: (name: string) => string): Promise<Outcome> => {
    const day = value('day');
    const time = value('time');
    const chosen = time ? Date.parse(`${day || dateOf(model.time)}T${time}`) : endOfDay(day);
    // Keep the stored end time if the user did not change it, because the form's fields would drop its seconds.
    const until = day === endDay && time === endTime ? end : chosen;
    const minutes = value('pause') ? Math.floor(((until ?? Number.POSITIVE_INFINITY) - model.time) / 60_000) : 0;
    if (minutes > MAX_PAUSE_MINUTES)
      return { type: 'error', code: 'not-set', message: 'to pause notifications, choose a last day within 90 days' };
    const outcome = await requests.post({ type: 'away', text: value('status'), until });
    return outcome.type === 'ack' && minutes > 0 ? requests.post({ type: 'pause', minutes }) : outcome;
  };
  return (
    <Group hint="Whoever writes to you sees it, also while you are offline.">
      {own?.status && (
        <Entry title={formatStatus(own, model.time)} detail="Your status is set">
          <Button label="Clear status" action={() => requests.post({ type: 'away', text: '' })} />
        </Entry>
      )}
      <Form label="Set status" look="primary" action={set}>
        <Field
          label="Your status"
          name="status"
          defaultValue={own?.status || 'On holiday'}
          required
          autocapitalize="sentences"
        />
        <Field label="Last day (optional)" name="day" type="date" defaultValue={endDay} />
        <Field label="Time (optional)" name="time" type="time" defaultValue={endTime} />
        <label class="setting">
          <Summary title="Pause notifications until then" />
          <input type="checkbox" name="pause" />
        </label>
      </Form>
      {formatPauseEnd(model) && <Pause />}
    </Group>
  );
}

/** Edits the user's own profile or, for an admin, somebody else's. */
export function ProfileForm({ profile }: { profile: RowOf<'profile'> }) {
  const { requests, model } = useDialogContext().chat;
  const who = profile.person;
  const zone = profile.timeZone || (who === model.person ? localTimeZone() : '');
  const submit = (value: (name: string) => string) => {
    const names = { name: value('name'), realName: value('realName') };
    return requests.post({ type: 'set-profile', who, ...names, title: value('title'), timeZone: value('zone') });
  };
  const input = { maxLength: MAX_PROFILE_UNITS, autocapitalize: 'words' } as const;
  return (
    <Group>
      <SaveForm of="Profile" action={submit}>
        <Field label="Full name" name="realName" defaultValue={profile.realName ?? profile.name} {...input} />
        <Field
          label="Display name (optional)"
          name="name"
          defaultValue={profile.realName ? profile.name : ''}
          {...input}
        />
        <Field label="Title" name="title" defaultValue={profile.title} {...input} />
        <Field label="Time zone" name="zone" defaultValue={zone} list="zones" />
        <datalist id="zones">
          {Intl.supportedValuesOf('timeZone').map((one) => (
            <option key={one} value={one} />
          ))}
        </datalist>
      </SaveForm>
    </Group>
  );
}

async function prefer(chat: Chat, key: string, text: string): Promise<Outcome> {
  const message = await chat.prefer(key, text, true);
  return message === '' ? undefined : { type: 'error', code: 'not-set', message };
}

const THEMES = { system: 'Same as the system', light: 'Light', dark: 'Dark' };

export function Theme() {
  const set = async (theme: keyof typeof THEMES): Promise<Outcome> => {
    if (save('theme', theme) !== '')
      return { type: 'error', code: 'not-set', message: 'cannot save the theme: browser storage is full or disabled' };
    // theme.ts applies the theme on this event, which the browser sends only to the other tabs.
    dispatchEvent(new StorageEvent('storage', { key: 'theme' }));
  };
  return (
    <Group title="In this browser">
      <Select title="Colours" value={load<keyof typeof THEMES>('theme') ?? 'system'} options={THEMES} set={set} />
    </Group>
  );
}

const REACH: Readonly<Record<PushState, string>> = {
  off: '',
  trying: '',
  on: ', even when this tab is closed',
  failed: ', but only while this tab is open',
};

export function NotifySwitch() {
  const { chat } = useDialogContext();
  return (
    <Switch
      title="Notify me"
      detail={`About urgent and direct messages, mentions, and what you choose with a room’s bell${REACH[pushState]}`}
      value={canNotify(chat.model)}
      set={(on) => prefer(chat, 'notify', on ? 'desktop' : 'off')}
    />
  );
}

export function Notifications() {
  const { chat } = useDialogContext();
  const { requests, model } = chat;
  const { joins } = model.preferences;
  const { keywords, ignored } = model.settings;
  return (
    <>
      <Group title="In this browser">
        <NotifySwitch />
        <Switch
          title="Show who joins and leaves"
          detail="Private rooms always show who was added"
          value={joins === 'on'}
          set={(on) => prefer(chat, 'joins', on ? 'on' : 'off')}
        />
      </Group>
      <Pagers />
      <MailAddress />
      <NotificationTest />
      <Group
        title="Do not disturb"
        hint="For all your devices. Messages still reach your inbox, and notify you afterwards."
      >
        <Pause />
        <QuietHours />
        <AllowUrgent />
      </Group>
      <Group title="Keywords" hint="A message with one of these words notifies you. Nobody else sees the list.">
        {keywords.map((text) => (
          <Entry key={text} title={text}>
            <Button label="Remove" of={text} action={() => requests.post({ type: 'keyword', text, on: false })} />
          </Entry>
        ))}
        <Form
          label="Add"
          of="Keyword"
          action={(value) => requests.post({ type: 'keyword', text: value('word'), on: true })}
        >
          <Field label="New keyword" name="word" placeholder="outage" required />
        </Form>
      </Group>
      <Group title="People you ignore" hint="Their messages are hidden on all your devices. They are not told.">
        {ignored.map(({ nick, person }) => (
          <Entry key={person} title={nick} person={person}>
            <Button
              label="Stop ignoring"
              of={nick}
              action={() => requests.post({ type: 'ignore', nick: person, on: false })}
            />
          </Entry>
        ))}
        {ignored.length === 0 && <p class="nothing">To ignore somebody, click their name.</p>}
      </Group>
    </>
  );
}

const PAUSE_HOURS = { '1 hour': 1, '1 day': 24, '1 week': 7 * 24 };

function Pause() {
  const { requests, model } = useDialogContext().chat;
  const pause = (hours: number) => () => requests.post({ type: 'pause', minutes: 60 * hours });
  return formatPauseEnd(model) ? (
    <Entry title={`Paused until ${formatPauseEnd(model)}`}>
      <Button label="Resume" of="Notifications" action={pause(0)} />
    </Entry>
  ) : (
    <Entry title="Pause notifications">
      {Object.entries(PAUSE_HOURS).map(([label, hours]) => (
        <Button key={label} label={label} of="Pause notifications" action={pause(hours)} />
      ))}
    </Entry>
  );
}

function AllowUrgent() {
  const { requests, model } = useDialogContext().chat;
  return (
    <Switch
      title="Let urgent messages through"
      detail="Also in a pause, in quiet hours and in muted rooms. If this is off, their senders are told"
      value={model.allowsUrgent}
      set={(on) => requests.post({ type: 'allow-urgent', on })}
    />
  );
}

function QuietHours() {
  const { requests, model } = useDialogContext().chat;
  const { quietHours, timeZone } = model.settings;
  const zone = quietHours?.timeZone || timeZone || localTimeZone();
  const set = (from: string, to: string) => requests.post({ type: 'quiet-hours', from, to, timeZone: zone });
  return (
    <>
      <Switch
        title="Quiet hours"
        detail={quietHours ? `Each day, in the time zone ${zone}` : 'A daily pause, such as at night'}
        value={quietHours !== undefined}
        set={(on) => (on ? set('22:00', '07:00') : set('', ''))}
      />
      {quietHours && (
        <SaveForm of="Quiet hours" action={(value) => set(value('from'), value('to'))}>
          <Field label="From" name="from" type="time" required defaultValue={quietHours.from} />
          <Field label="To" name="to" type="time" required defaultValue={quietHours.to} />
        </SaveForm>
      )}
    </>
  );
}

/**
 * The dialog that leads an admin from nothing to a schedule, a webhook that pages it, a contact method and an acknowledged
 * test alert. Whether a step is done follows from the servers' answers, so the admin can leave at any point and resume.
 */

import type { RenderableProps } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { RowOf } from '../../chat/api/queries';
import { TEST_KEY, type Threshold } from '../../chat/values/alerts';
import { formatLevel } from '../../chat/values/coverage';
import { fold, formatRooms } from '../../chat/values/names';
import { CHANNELS } from '../../chat/values/outbox';
import type { OnCallRow } from '../../chat/values/schedules';
import { whoOf } from '../../client/text/names';
import { Icon } from '../core/icon';
import { sentence } from '../core/notice-text';
import { load, save } from '../core/storage';
import { formatHandover } from '../view/shift-times';
import { DEFAULT_THRESHOLD, THRESHOLDS } from './alert-settings';
import { BotEntry } from './bots';
import { MailAddress, useChannels } from './channels';
import { Field, Form, Select } from './controls';
import { Gap } from './coverage';
import { facts } from './format';
import { DialogLink, Entry, Group, normalizeName, Placeholder, Summary, Tile } from './layout';
import { Pagers } from './pagers';
import { NotifySwitch } from './profile';
import { useDialogContext, useNames, useRows } from './queries';
import { RoomField } from './room-field';
import { ScheduleForm } from './schedule';
import { Timeline } from './timeline';

/** The storage keys of the chosen group, and of the card of the latest test alert. */
const GROUP = 'setup group';
const TEST_CARD = 'setup test';
const SUGGESTED_ROOM = 'alerts';

type Webhook = RowOf<'webhooks'> & { readonly coverage: RowOf<'coverage'> };
type Test = ReturnType<typeof useTest>;

export function PagingSetup() {
  const { chat } = useDialogContext();
  const { rows: groups, refusal } = useRows('on-call', {});
  const [chosen, setChosen] = useState(() => load<string>(GROUP));
  /** The step that the user has opened, or -1 if they have closed all. Otherwise the first unfinished one is open. */
  const [opened, setOpened] = useState<number>();
  const named = useNames();
  const schedules = groups?.filter(({ rotation }) => rotation) ?? [];
  const schedule = schedules.find(({ group }) => fold(group) === fold(chosen ?? '')) ?? schedules[0];
  const webhooks = usePagingWebhooks(schedule?.group);
  const webhook = webhooks?.findLast(({ hasToken }) => hasToken);
  const methods = useContactMethods(groups ?? []);
  const test = useTest(webhook);
  const finished = [schedule, webhook, methods?.length, test.acknowledgedBy];
  const next = finished.findIndex((one) => !one);
  useEffect(() => setOpened(undefined), [next]);
  if (!groups || !webhooks || !methods) return <Placeholder refusal={refusal} />;

  const choose = (group: string) => {
    save(GROUP, group);
    setChosen(group);
  };
  const step = (at: number) => {
    const isOpen = at === (opened ?? next);
    return { number: at + 1, isOpen, isDone: Boolean(finished[at]), onToggle: () => setOpened(isOpen ? -1 : at) };
  };
  const onCall = schedule?.onCall.map((one) => named(whoOf(one))).join(', ') || 'nobody';
  const until = schedule?.until ? ` until ${formatHandover(schedule.until, chat.model.time)}` : '';
  return (
    <>
      <ol class="steps">
        <Step
          {...step(0)}
          title="Schedule"
          detail={schedule ? `@${schedule.group}: ${onCall} is on call${until}` : 'Who is on call, and when'}
        >
          {schedule ? (
            <Schedules {...{ schedules, choose }} group={schedule.group} />
          ) : (
            <ScheduleForm onSaved={choose} />
          )}
        </Step>
        <Step
          {...step(1)}
          title="Webhook"
          detail={webhook ? describe(webhook) : 'The URL to which your monitor sends alerts'}
        >
          {schedule ? <Webhooks group={schedule.group} webhooks={webhooks} /> : <p>Save a schedule first.</p>}
        </Step>
        <Step
          {...step(2)}
          title="Your contact method"
          detail={methods.length > 0 ? `Pages reach you by ${methods.join(' and ')}` : 'How a page wakes you'}
        >
          <ContactMethods />
        </Step>
        <Step
          {...step(3)}
          title="Test alert"
          detail={test.acknowledgedBy ? `Acknowledged by ${named(test.acknowledgedBy)}` : 'Pages like a real alert'}
        >
          {webhook ? <TestAlert webhook={webhook} test={test} /> : <p>Create a webhook first.</p>}
        </Step>
      </ol>
      <div role="status">
        {next < 0 && (
          <Summary
            picture={<Tile icon="check" health="healthy" />}
            title="Paging is set up"
            detail="Give the webhook’s URL to your monitor. Everybody in the schedule needs a contact method too, and the On call screen warns if the present or the next person has none."
          />
        )}
      </div>
    </>
  );
}

interface StepProps {
  readonly number: number;
  readonly title: string;
  readonly detail: string;
  readonly isDone: boolean;
  readonly isOpen: boolean;
  onToggle(): void;
}

function Step({ number, title, detail, isDone, isOpen, onToggle, children }: RenderableProps<StepProps>) {
  const picture = isDone ? <Tile icon="check" health="healthy" /> : <span class="tile">{number}</span>;
  return (
    <li class="group">
      <button type="button" class="entry way" aria-expanded={isOpen} onClick={onToggle}>
        <Summary {...{ picture, title, detail }} tags={[isDone && 'done']} />
        <Icon name="next" />
      </button>
      {isOpen && <div class="step">{children}</div>}
    </li>
  );
}

function Schedules(props: { group: string; schedules: readonly OnCallRow[]; choose(group: string): void }) {
  const { group, schedules, choose } = props;
  const options = Object.fromEntries(schedules.map((one) => [one.group, `@${one.group}`]));
  return (
    <Group>
      {schedules.length > 1 && (
        <Select title="Schedule to set up" value={group} options={options} set={async (next) => void choose(next)} />
      )}
      <DialogLink to={{ scheduleOf: group }} icon="edit" title="Change this schedule" />
      <DialogLink to={{ scheduleOf: '' }} icon="plus" title="New schedule" />
    </Group>
  );
}

/** The webhooks that page a group first, the oldest first; undefined while they are loading. */
function usePagingWebhooks(group: string | undefined): readonly Webhook[] | undefined {
  const webhooks = useRows('webhooks', {}).rows;
  const covered = useRows('coverage', {}).rows?.filter(({ levels: [first] }) => first && first.group === group);
  if (!covered) return undefined;
  return webhooks?.flatMap((row) => {
    const coverage = covered.find(({ sender }) => sender === row.name);
    return coverage ? { ...row, coverage } : [];
  });
}

function describe(webhook: Webhook): string {
  return facts(`${webhook.name} in ${formatRooms(webhook)}`, THRESHOLDS[webhook.coverage.severity]);
}

function Webhooks({ group, webhooks }: { group: string; webhooks: readonly Webhook[] }) {
  const { requests, toasts } = useDialogContext().chat;
  const create = async (value: (name: string) => string) => {
    const [nick, room] = [normalizeName(value('nick')), value('room')];
    const joined = await requests.post({ type: 'join', room });
    if (joined.type === 'error') return joined;
    const added = await requests.invite({ type: 'add-webhook', nick, room, renew: false });
    if (added.type === 'error') return added;
    const paging = await requests.post({
      type: 'set-alert-group',
      nick,
      group,
      severity: value('severity') as Threshold,
    });
    // The new URL is shown in any case, because it cannot be shown later.
    if (paging.type === 'error')
      toasts.add(`${nick} was created, but pages nobody. ${sentence(paging.message)}`, true, 'until dismissed');
    return added;
  };
  return (
    <>
      {webhooks.length > 0 && (
        <Group hint="A webhook’s URL is shown only once. If you have lost it, press Renew.">
          {webhooks.map((row) => (
            <BotEntry key={row.person} kind="webhook" room={undefined} row={row} />
          ))}
        </Group>
      )}
      <Group hint={`${DEFAULT_THRESHOLD} An alert without a severity counts as an error.`}>
        <Form label="Create the webhook" look="primary" action={create}>
          <Field label="Name" name="nick" required defaultValue={webhooks.length === 0 ? 'monitor' : ''} />
          <label class="field">
            <span>Alerts that page @{group}</span>
            <select name="severity">
              {Object.entries(THRESHOLDS).map(([severity, label]) => (
                <option key={severity} value={severity}>
                  {label}
                </option>
              ))}
            </select>
          </label>
          <RoomField label="Room for the alerts" required suggested={SUGGESTED_ROOM} />
        </Form>
        <DialogLink
          to="bots"
          title="Use a webhook that you have"
          detail={`Press Alerts beside it, and choose @${group}`}
        />
      </Group>
    </>
  );
}

/** The kinds of the user's contact methods that work; undefined while they are loading. */
function useContactMethods(groups: readonly OnCallRow[]): readonly string[] | undefined {
  const { person } = useDialogContext().chat.model;
  const pagers = useRows('pagers', {}).rows;
  const push = useRows('push', {}).rows;
  const channels = useChannels();
  // The servers tell this about those who are on call or next. For anybody else, pushes to their other devices are not known.
  const own = groups.flatMap(({ onCall, next }) => [...onCall, next]).find((one) => one?.person === person);
  if (own) return own.by;
  if (!pagers || !push || !channels) return undefined;
  return [
    ...pagers.filter(({ status }) => status === 'ready').map(({ service }) => CHANNELS[service].title),
    ...(push[0]?.subscribed ? [CHANNELS['web-push'].title] : []),
    ...(channels.email ? [CHANNELS.mail.title] : []),
  ];
}

function ContactMethods() {
  return (
    <>
      <Pagers />
      <Group title="In this browser">
        <NotifySwitch />
      </Group>
      <MailAddress />
    </>
  );
}

/**
 * Follows a webhook's test alert. A test resolves itself when it is acknowledged, and no query lists resolved alerts, so
 * this browser remembers the card, whose timeline says how the test has ended.
 */
function useTest(webhook: Webhook | undefined) {
  const [room] = webhook?.rooms ?? [];
  const open = useRows('alerts', room === undefined ? undefined : { room, key: TEST_KEY }).rows;
  const firing = open?.find(({ sender }) => sender === webhook?.name)?.index;
  useEffect(() => {
    if (firing) save(TEST_CARD, { webhook: webhook?.person, index: firing });
  }, [firing]);
  const last = load<{ webhook: number; index: number }>(TEST_CARD);
  const index = firing ?? (last?.webhook === webhook?.person ? last?.index : undefined);
  const card = room !== undefined && index ? { room, index } : undefined;
  const answer = useRows('timeline', card).rows?.findLast(({ what }) => what === 'acknowledged');
  return { card, isFiring: firing !== undefined, acknowledgedBy: firing ? undefined : answer?.nick };
}

function TestAlert({ webhook: { person, coverage }, test }: { webhook: Webhook; test: Test }) {
  const { requests } = useDialogContext().chat;
  const [first] = coverage.levels;
  return (
    <>
      <Group>
        <Gap {...coverage} />
        {test.isFiring ? (
          <Entry icon="clock" title="Waiting for the acknowledgement" detail="It ends the test. Nothing is broken" />
        ) : (
          <Form
            label="Send a test alert"
            look="primary"
            action={() => requests.post({ type: 'test-alert', nick: person })}
          >
            <Summary title="Who would be paged now" detail={first && formatLevel(first)[1]} />
          </Form>
        )}
      </Group>
      {test.card && <Timeline {...test.card} />}
    </>
  );
}

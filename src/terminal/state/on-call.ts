/** The state of the On call screen (ADR 105), and the table of its keys, which also feeds the bottom line and the help. Pure. */

import { queryOf } from '../../chat/api/queries';
import type { OpenAlertRow } from '../../chat/values/schedules';
import { isCommand } from '../../client/commands/input';
import type { ClientEvent } from '../../client/session/events';
import { noEffects, sendQuery } from '../../ui/effects';
import { errorNotice } from '../../ui/rooms';
import { printableLine } from './cells';
import { editOf, focusOf, type OnCallScreen, type WindowState, type WindowUpdated } from './state';

const QUERY_ID = 'on call screen';
/** The key that acknowledges all alerts that page the user. */
export const ALL_KEY = 'Shift-A';

/** What a key of the screen does. */
export type OnCallAction =
  | { readonly type: 'acknowledge'; readonly alerts: readonly OpenAlertRow[] }
  | { readonly type: 'snooze'; readonly alert: OpenAlertRow; readonly minutes: number }
  | { readonly type: 'resolve' | 'open'; readonly alert: OpenAlertRow }
  | { readonly type: 'change'; readonly to: Partial<OnCallScreen> }
  | { readonly type: 'close' };

export interface Binding {
  /** The character that the key types, or its name, such as `Enter`. */
  readonly key: string;
  readonly label: string;
  readonly action: OnCallAction;
}

/** `bind` returns nothing where the key does not apply. Its `alert` is the selected one, if that is on screen. */
interface OnCallKey {
  readonly key: string;
  readonly help: string;
  bind(
    screen: OnCallScreen,
    alert: OpenAlertRow | undefined,
  ): readonly [label: string, action: OnCallAction] | undefined;
}

const change = (to: Partial<OnCallScreen>) => ({ type: 'change', to }) as const;

export const ON_CALL_KEYS: readonly OnCallKey[] = [
  {
    key: 'a',
    help: 'acknowledge the selected alert',
    bind: (_, alert) =>
      alert?.mayRespond && alert.state === 'unowned'
        ? ['acknowledge', { type: 'acknowledge', alerts: [alert] }]
        : undefined,
  },
  {
    key: 's',
    help: 'snooze the selected alert, or end its snooze',
    bind: (_, alert) =>
      alert?.mayRespond && alert.state !== 'quiet'
        ? ['snooze', change({ question: { type: 'snooze', alert } })]
        : undefined,
  },
  {
    key: 'r',
    help: 'resolve the selected alert',
    bind: (_, alert) => (alert?.mayRespond ? ['resolve', change({ question: { type: 'resolve', alert } })] : undefined),
  },
  {
    key: 'Enter',
    help: "open the selected alert's card",
    bind: (_, alert) => alert && ['open', { type: 'open', alert }],
  },
  {
    key: 'Tab',
    help: 'switch between the alerts and the schedules',
    bind: (screen) => {
      const page = screen.page === 'alerts' ? 'schedules' : 'alerts';
      return [page, change({ page, top: 0 })];
    },
  },
  { key: 'Esc', help: 'close the screen', bind: () => ['close', { type: 'close' }] },
  {
    key: ALL_KEY,
    help: 'acknowledge all alerts that page you',
    bind: (screen) => {
      const alerts = pagingAlerts(screen);
      return alerts.length > 0 ? ['all that page you', { type: 'acknowledge', alerts }] : undefined;
    },
  },
];

/** The lengths of a snooze that the keys 1, 2 and so on choose, in minutes. */
const SNOOZES = { '1 h': 60, '4 h': 240, '1 day': 1440, '3 days': 4320 };

/** The keys that apply at the moment. There are none while the user types a command. */
export function bindingsOf(state: WindowState, screen: OnCallScreen): readonly Binding[] {
  if (isTypingCommand(state)) return [];
  if (screen.question) return answersTo(screen.question);
  const alert = screen.page === 'alerts' ? screen.alerts?.[screen.selected] : undefined;
  return ON_CALL_KEYS.flatMap(({ key, bind }) => {
    const bound = bind(screen, alert);
    return bound ? { key, label: bound[0], action: bound[1] } : [];
  });
}

function answersTo({ type, alert }: NonNullable<OnCallScreen['question']>): readonly Binding[] {
  const cancel = { key: 'Esc', label: 'cancel', action: change({ question: undefined }) };
  if (type === 'resolve') return [{ key: 'y', label: 'resolve', action: { type, alert } }, cancel];
  const lengths = Object.entries(SNOOZES).map(([label, minutes], at) => ({
    key: String(at + 1),
    label: `for ${label}`,
    minutes,
  }));
  const end = alert.state === 'snoozed' ? [{ key: '0', label: 'end it', minutes: 0 }] : [];
  return [
    ...[...end, ...lengths].map(({ minutes, ...shown }) => ({ ...shown, action: { type, alert, minutes } })),
    cancel,
  ];
}

export function questionOf({ type, alert }: NonNullable<OnCallScreen['question']>): string {
  return printableLine(` ${type === 'snooze' ? 'Snooze' : 'Resolve'} "${alert.title}"?`);
}

/** Whether keys go to the input instead of the screen. A half-written message does not count, and stays as it is. */
export function isTypingCommand(state: WindowState): boolean {
  const { draft } = focusOf(state.chat);
  return !editOf(state) && (isCommand(draft) || /^\/\S*$/.test(draft));
}

export function pagingAlerts({ alerts = [] }: OnCallScreen): readonly OpenAlertRow[] {
  return alerts.filter(({ pagesMe }) => pagesMe);
}

/** Opens the screen. A server of 0.5.0 never answers its subscriptions, so a query is sent too, whose error says why. */
export function openOnCall(state: WindowState): WindowUpdated {
  const open = state.overlay?.type === 'on-call' && state.overlay;
  return {
    model: { ...state, overlay: { type: 'on-call', top: 0, page: 'alerts', selected: 0, ...open } },
    effects: [sendQuery(queryOf('on-call'), QUERY_ID)],
  };
}

/** Stores the rows of the screen. @returns undefined for any event that is not about it */
export function onOnCallEvent(state: WindowState, event: ClientEvent): WindowUpdated | undefined {
  const { overlay: screen, chat } = state;
  if (event.type !== 'answer' && event.type !== 'error') return undefined;
  const isRows = event.type === 'answer' && event.isNews && (event.what === 'open-alerts' || event.what === 'on-call');
  if (!isRows && event.id !== QUERY_ID) return undefined;
  if (screen?.type !== 'on-call') return noEffects(state);
  const problem = event.type === 'error' ? event.message : event.refusal;
  if (problem) return noEffects({ ...state, overlay: undefined, chat: errorNotice(chat, problem) });
  if (event.type === 'answer' && event.what === 'open-alerts')
    return noEffects({ ...state, overlay: withAlerts(screen, event.rows) });
  const groups = event.type === 'answer' && event.what === 'on-call' && isRows ? event.rows : screen.groups;
  return noEffects({ ...state, overlay: { ...screen, ...(groups && { groups }) } });
}

/** Keeps the same alert selected when rows move. If it has ended, so does a question about it. */
function withAlerts(screen: OnCallScreen, alerts: readonly OpenAlertRow[]): OnCallScreen {
  const before = screen.alerts?.[screen.selected];
  const found = alerts.findIndex(({ room, index }) => room === before?.room && index === before.index);
  if (found >= 0) return { ...screen, alerts, selected: found };
  return {
    ...screen,
    alerts,
    selected: Math.max(0, Math.min(screen.selected, alerts.length - 1)),
    question: undefined,
  };
}

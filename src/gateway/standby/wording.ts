/** Words the pages of a gateway without a majority. They say only what that one gateway knows. */

import { formatZonedTime } from '../../chat/features/settings/zoned-time';
import type { StandbyList, StandbyPerson } from '../../chat/values/standby';
import { clipped } from '../../chat/values/text';
import { sanitizeLine } from '../../client/text/sanitize';
import { counted } from '../../lib/format';
import type { RefusedAlert } from './outage';

const TITLE_UNITS = 90;
const MAX_NAMED = 5;

export interface Words {
  readonly title: string;
  readonly text: string;
}

/** The host that pages, and since when it has reached no majority, in milliseconds since the epoch. */
export interface Origin {
  readonly host: string;
  readonly since: number;
}

/**
 * @param alerts what the person has to answer, in the order in which to name it
 * @param withTitles whether this notification may quote alerts at all
 */
export function wordPage(
  { host, since }: Origin,
  list: StandbyList,
  person: StandbyPerson,
  alerts: readonly RefusedAlert[],
  withTitles: boolean,
): Words {
  const outage = `${host} has reached no majority of the chat's servers since ${formatZonedTime(since, person.timeZone)}.`;
  const advice = 'Acknowledge to stop the repetitions from this host.';
  const names = alerts.slice(0, MAX_NAMED).map(({ author, title }) => {
    const webhook = list.webhooks.find((one) => one.author === author);
    const isForThem = webhook?.mayShowTitles && webhook.levels.some(({ people }) => people.includes(person.person));
    return withTitles && isForThem && title ? sanitizeLine(title) : `an alert of ${webhook?.nick}`;
  });
  if (names.length === 0)
    return {
      title: `The chat is down at ${host}`,
      text: [outage, 'Alerts cannot be stored meanwhile. This host still pages for those that reach it.', advice].join(
        '\n',
      ),
    };
  const more = alerts.length > 1 ? `, and ${alerts.length - 1} more` : '';
  const lines = [
    ...names.map((name) => `- ${name}`),
    ...(alerts.length > MAX_NAMED ? [`- and ${alerts.length - MAX_NAMED} more`] : []),
  ];
  return {
    title: `Not stored: ${clipped(names[0] ?? '', TITLE_UNITS)}${more}`,
    text: [
      `${counted(alerts.length, 'alert')} could not be stored, because the chat is down:`,
      ...lines,
      outage,
      advice,
    ].join('\n'),
  };
}

export function wordAllClear({ host, since }: Origin, person: StandbyPerson, now: number): Words {
  const span = `from ${formatZonedTime(since, person.timeZone)} to ${formatZonedTime(now, person.timeZone)}`;
  return {
    title: 'The chat is back',
    text: `${host} reached no majority ${span}. The chat will list the alerts that were refused meanwhile.`,
  };
}

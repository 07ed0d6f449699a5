/**
 * Converts the times of Slack and Discord to text such as `2027-01-15 08:00 UTC`. Every client can show that as it is,
 * and the terminal and the web app show it in the reader's zone (`withLocalTimes`). Pure.
 */
import { mapProse } from '../../../chat/values/mentions';
import { toDate } from '../../../lib/format';

/** Captures the seconds and the style of a time in Discord's notation. */
const DISCORD_TIME = /<t:(-?\d{1,10})(?::([a-z]))?>/gi;
/** Matches the tokens of a Slack date format that together name one moment, such as `{date_short} at {time}`. */
const SLACK_TOKENS = /(?:\{(?:date|time|ago|day)\w*\}(?:[ ,]{0,2}(?:at )?(?=\{))?)+/g;

export function utcTimeOf(seconds: number, to: 'minutes' | 'seconds' = 'minutes'): string {
  const iso = toDate(seconds * 1000).toISOString();
  return `${iso.slice(0, 10)} ${iso.slice(11, to === 'seconds' ? 19 : 16)} UTC`;
}

/** Replaces each `<t:1800000000:F>` outside code. The styles `T` and `S` show seconds. */
export function withDiscordTimes(text: string): string {
  const convert = (_: string, seconds: string, style = '') =>
    utcTimeOf(Number(seconds), /[TS]/.test(style) ? 'seconds' : 'minutes');
  return mapProse(text, (prose) => prose.replace(DISCORD_TIME, convert));
}

/** Fills in a Slack date format, such as `since {date} at {time}`. '' if the timestamp or the format is invalid. */
export function slackTimeOf(seconds: string, format: string): string {
  if (!/^\d{1,10}(?:\.\d+)?$/.test(seconds)) return '';
  const text = format.replace(SLACK_TOKENS, (tokens) =>
    utcTimeOf(Number(seconds), tokens.includes('{time_secs}') ? 'seconds' : 'minutes'),
  );
  return text === format ? '' : text;
}

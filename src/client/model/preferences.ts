/** The `/set` command. The view persists the preferences, and the model holds their current values. Pure. */

import type { Preferences } from '../../config/preferences';
import { formatIgnored } from '../text/relevance';
import { noEffects, type Updated } from './effects';
import type { ChatModel } from './model';
import { changeRooms, errorNotice, notice, viewerOf } from './rooms';
import { recountUnread } from './unread';

/** All preferences after a change, or a one-line error if the change was rejected. */
export type PreferenceResult = Preferences | { readonly problem: string };

/** Runs `/set`: lists all preferences if `key` is empty, shows one if `value` is empty, and otherwise changes it. */
export function setPreference(model: ChatModel, key: string, value: string): Updated {
  const { preferences, preferenceNames } = model;
  if (key === '') {
    const rows = preferenceNames.map((name) => `  ${formatPreference(preferences, name)}`);
    return noEffects(notice(model, ['your settings', ...rows].join('\n')));
  }
  const isKnown = preferenceNames.some((name) => name === key);
  if (value === '' && isKnown) return noEffects(notice(model, formatPreference(preferences, key)));
  return { model, effects: [{ type: 'set-preference', key, text: value }] };
}

/** Applies the result of the view's attempt to store a preference. */
export function onPreferenceSet(model: ChatModel, key: string, result: PreferenceResult): ChatModel {
  if ('problem' in result) return errorNotice(model, `error: ${result.problem}`);
  const text = key === 'ignored' ? formatIgnored(result.ignored) : formatPreference(result, key);
  return notice(withPreferences(model, result), text);
}

export function withPreferences(model: ChatModel, preferences: Preferences): ChatModel {
  const changed = { ...model, preferences };
  const { ignored, highlights } = model.preferences;
  if (preferences.ignored === ignored && preferences.highlights === highlights) return changed;
  // Recount, because messages from ignored people are not unread, and messages with highlight words count as mentions.
  return changeRooms(changed, (room) => recountUnread(room, viewerOf(changed)));
}

function formatPreference(preferences: Preferences, key: string): string {
  const value = Object.hasOwn(preferences, key) ? preferences[key as keyof Preferences] : undefined;
  const isUnset = value === undefined || (Array.isArray(value) && value.length === 0);
  return `${key}: ${isUnset ? 'not set' : Array.isArray(value) ? value.join(', ') : value}`;
}

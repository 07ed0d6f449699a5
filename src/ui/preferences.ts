/** The `/set` command. The view persists the preferences, and the model holds their current values. Pure. */

import type { Preferences } from '../config/preferences';
import { noEffects, type Updated } from './effects';
import type { ChatModel } from './model';
import { errorNotice, notice } from './rooms';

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
  if ('problem' in result) return errorNotice(model, result.problem);
  return notice({ ...model, preferences: result }, formatPreference(result, key));
}

function formatPreference(preferences: Preferences, key: string): string {
  return `${key}: ${preferences[key as keyof Preferences]}`;
}

/**
 * The preferences of one device, which apply to all clusters. Settings that follow a person across devices are in
 * chat/features/settings/settings.ts.
 */

/** The allowed values of each preference. */
export const PREFERENCE_CHOICES = {
  /** The colours. `auto` and `16` follow the terminal's background if it reports that. */
  theme: ['auto', 'dark', 'light', '16', '16-light', 'none'],
  /** The timestamp shown before each message; `position` shows its position in the log. */
  timestamps: ['off', 'time', 'seconds', 'position'],
  /** Which sidebars are shown if there is space: rooms and people (`on`), only rooms, or none. */
  panes: ['on', 'rooms', 'off'],
  /** Whether to show notices of people joining and leaving a room. A private room always shows who was added. */
  joins: ['on', 'off'],
  /** Whether the terminal UI handles the mouse. */
  mouse: ['on', 'off'],
  /** How the user is notified of a mention while they are not looking at it. */
  notify: ['off', 'bell', 'desktop'],
} as const;

export type PreferenceName = keyof typeof PREFERENCE_CHOICES;
export type Preferences = { readonly [Name in PreferenceName]: (typeof PREFERENCE_CHOICES)[Name][number] };
export type ThemeName = Preferences['theme'];

export const DEFAULT_PREFERENCES: Preferences = {
  theme: 'auto',
  timestamps: 'time',
  panes: 'on',
  joins: 'off',
  mouse: 'on',
  notify: 'bell',
};

/** All preferences, in the order in which the chat lists them. */
export const PREFERENCE_NAMES = Object.keys(DEFAULT_PREFERENCES) as PreferenceName[];

/** A person's preferences for the chat. They are the same for all clusters. */

export type ThemeName = 'dark' | 'light' | '16' | 'none';

export interface Preferences {
  readonly theme: ThemeName;
  /** What is shown before each line. */
  readonly timestamps: 'off' | 'time' | 'seconds' | 'position';
  /** Whether there are lists beside the conversation, where there is space: of rooms and of people, or only of rooms. */
  readonly panes: 'on' | 'rooms' | 'off';
  /** Whether lines say who joins and leaves a room. */
  readonly joins: 'on' | 'off';
  /** Whether the window uses the mouse. */
  readonly mouse: 'on' | 'off';
  /** What happens if somebody mentions the person while they are not looking. */
  readonly notify: 'off' | 'bell' | 'desktop';
  /** Words that count as the person's nick does: a line with one of them mentions the person. */
  readonly highlights: readonly string[];
  /** Nicks whose lines are hidden. */
  readonly ignored: readonly string[];
  /** Used if there is no flag `--nick`. */
  readonly nick?: string;
  /** The first room, if there is no flag `--room`. */
  readonly room?: string;
  /** How many earlier lines to show when joining a room, if there is no flag `--history`. */
  readonly history?: number;
}

export type PreferenceName = keyof Preferences;

/** All preferences, in the order in which the chat lists them. */
export const PREFERENCE_NAMES: readonly PreferenceName[] = [
  ...(['theme', 'timestamps', 'panes', 'joins', 'mouse', 'notify', 'highlights', 'ignored'] as const),
  ...(['nick', 'room', 'history'] as const),
];

/** The allowed values of preferences that have only a few. */
export const PREFERENCE_CHOICES = {
  theme: ['dark', 'light', '16', 'none'],
  timestamps: ['off', 'time', 'seconds', 'position'],
  panes: ['on', 'rooms', 'off'],
  joins: ['on', 'off'],
  mouse: ['on', 'off'],
  notify: ['off', 'bell', 'desktop'],
} as const satisfies { readonly [Name in PreferenceName]?: readonly Preferences[Name][] };

export const DEFAULT_PREFERENCES: Preferences = {
  theme: 'dark',
  timestamps: 'time',
  panes: 'on',
  joins: 'on',
  mouse: 'off',
  notify: 'bell',
  highlights: [],
  ignored: [],
};

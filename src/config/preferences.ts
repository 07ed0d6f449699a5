/** A person's preferences for the chat. They are the same for all clusters. */

export type ThemeName = 'dark' | 'light' | '16' | 'none';

export interface Preferences {
  readonly theme: ThemeName;
  /** What is shown before each message. */
  readonly timestamps: 'off' | 'time' | 'seconds' | 'position';
  /** Which sidebars are shown if there is space: rooms and people (`on`), only rooms, or none. */
  readonly panes: 'on' | 'rooms' | 'off';
  /** Whether to show notices of people joining and leaving a room. */
  readonly joins: 'on' | 'off';
  /** Whether the terminal UI handles the mouse. */
  readonly mouse: 'on' | 'off';
  /** How the user is notified of a mention while they are not looking at it. */
  readonly notify: 'off' | 'bell' | 'desktop';
  /** Keywords that make a message count as a mention of the user, as their nick does. */
  readonly highlights: readonly string[];
  /** Nicks whose messages are hidden. */
  readonly ignored: readonly string[];
  /** The default for `--nick`. */
  readonly nick?: string;
  /** The default for `--room`: the room to open first. */
  readonly room?: string;
  /** The default for `--history`: how many earlier messages to show on joining a room. */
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

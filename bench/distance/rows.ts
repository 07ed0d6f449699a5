/** What `bench:distance` measures, in the order of its table. */
export const ROWS = {
  start: 'later start of the web app, to the newest message, ms',
  saved: 'the same, to the saved messages, ms',
  wake: 'back from sleep, ms',
  post: 'a post, until it is confirmed, ms',
  download: 'download of 10 MB, ms',
  upload: 'upload of 10 MB in a browser, ms',
  others: "another person's slowest post during both, ms",
  own: "the sender's slowest post during the upload, ms",
  command: '`synod post`, ms',
  vanish: 'wait at the other hosts when a follower vanishes, ms',
  idle: 'idle traffic from a host to the others, GB a month',
};
export type Row = keyof typeof ROWS;
export type Figures = Partial<Record<Row, number>>;

/** The name of the file in which one measurement saves its results, inside the measurement's temporary folder. */
export const FIGURES_FILE = 'figures.json';

export interface Settings {
  readonly rows: readonly Row[];
  /** The host whose address comes first when the chat's name is resolved. */
  readonly host: string;
  /** The round-trip times between the user and the hosts, and between two hosts. */
  readonly userMs: number;
  readonly hostsMs: number;
}

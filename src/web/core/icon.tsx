/** Stroked SVG icons on a 24 × 24 grid. They take the colour and size of the surrounding text. */

import type { ComponentProps } from 'preact';

const circle = (x: number, y: number, r: number) =>
  `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const box = (x: number, y: number, width: number, height: number) =>
  `M${x + 2} ${y}h${width - 4}q2 0 2 2v${height - 4}q0 2-2 2h${4 - width}q-2 0-2-2v${4 - height}q0-2 2-2`;
const BELL = 'M4.5 17h15L18 14.5V10a6 6 0 0 0-12 0v4.5zM10 20.5h4';

const PATHS = {
  alert: `${circle(12, 12, 9)}M12 7.5V13M12 16.4v.1`,
  at: `${circle(12, 12, 3.5)}M15.5 8.5v5a2.7 2.7 0 0 0 5.5 0V12a9 9 0 1 0-4 7.5`,
  back: 'M14.5 5l-7 7 7 7',
  bell: BELL,
  'bell-off': `${BELL}M4 3.5l16 17`,
  bot: `${box(4, 8, 16, 12)}M12 8V4h2M9 13v2M15 13v2`,
  check: 'M5 12.5l4.5 4.5L19 7',
  clock: `${circle(12, 12, 9)}M12 7v5l3 2`,
  close: 'M6 6l12 12M18 6L6 18',
  code: 'M8.5 7l-5 5 5 5M15.5 7l5 5-5 5',
  compass: `${circle(12, 12, 9)}M15.5 8.5l-2 5-5 2 2-5z`,
  copy: `${box(9, 9, 11, 11)}M5.5 15Q4 15 4 13V6q0-2 2-2h7q2 0 2 1.5`,
  device: `${box(7, 3, 10, 18)}M11.5 17.5h1`,
  down: 'M12 5v14M6 13l6 6 6-6',
  download: 'M12 4v11M7.5 11l4.5 4.5 4.5-4.5M5 20h14',
  edit: 'M4 20l1-4.5L16 4.5q1-1 2 0L19.5 6q1 1 0 2l-11 11zM14 6.5l3.5 3.5',
  file: 'M13.5 3H8Q6 3 6 5v14q0 2 2 2h9q2 0 2-2V8.5zM13 3.5V9h5.5',
  hash: 'M10 4L8 20M16 4l-2 16M5 9h15M4 15h15',
  help: `${circle(12, 12, 9)}M9.5 9.5a2.5 2.5 0 1 1 3.8 2.1Q12 12.3 12 13.5M12 16.7v.1`,
  inbox: 'M3.5 13L6 5h12l2.5 8v4q0 2-2 2h-13q-2 0-2-2zM4 13h4.5l1 2.5h5l1-2.5H20',
  invite: `${circle(9.5, 8, 3.5)}M3 20a6.5 6 0 0 1 13 0M19 8v6M16 11h6`,
  key: `${circle(8, 15.5, 4)}M11 12.5L19.5 4M16.5 7l3 3`,
  leave: 'M10 4H6Q4 4 4 6v12q0 2 2 2h4M10 12h10M16 8l4 4-4 4',
  link: 'M9.5 14.5l5-5M11 6.5L12.5 5a4.5 4.5 0 0 1 6.5 6.5L17.5 13M13 17.5L11.5 19A4.5 4.5 0 0 1 5 12.5L6.5 11',
  lock: `${box(5, 10.5, 14, 10)}M8 10.5V8a4 4 0 0 1 8 0v2.5`,
  menu: 'M4 7h16M4 12h16M4 17h16',
  moon: 'M20 14.5A8.5 8.5 0 1 1 9.5 4 7.5 7.5 0 0 0 20 14.5z',
  more: `${circle(5, 12, 0.8)}${circle(12, 12, 0.8)}${circle(19, 12, 0.8)}`,
  next: 'M9.5 5l7 7-7 7',
  people: `${circle(9, 8, 3.5)}M2.5 20a6.5 6 0 0 1 13 0M16 4.8a3.5 3.5 0 0 1 0 6.4M18.5 15q3 1.5 3 5`,
  person: `${circle(12, 8, 4)}M5 20.5a7 6 0 0 1 14 0`,
  pin: 'M8 3.5h8M9.5 3.5v6L6 13v2h12v-2l-3.5-3.5v-6M12 15v6',
  plus: 'M12 5v14M5 12h14',
  quote: 'M5 5v14M10 8h9M10 12h9M10 16h5',
  reply: 'M9 6l-5 5 5 5M4.5 11H14q6 0 6 7',
  search: `${circle(10.5, 10.5, 6.5)}M15.5 15.5l5 5`,
  server: `${box(4, 4, 16, 7)}${box(4, 13, 16, 7)}M8 7.5h.1M8 16.5h.1`,
  settings: `M4 7h9M19 7h1M4 17h1M11 17h9${circle(16, 7, 2.5)}${circle(8, 17, 2.5)}`,
  smile: `${circle(12, 12, 9)}M8.5 14.5q3.5 3.5 7 0M9 9.5v.5M15 9.5v.5`,
  star: 'M12 3.5l2.6 5.6 6 .7-4.4 4.2 1.1 6-5.3-3-5.3 3 1.1-6-4.4-4.2 6-.7z',
  thread: 'M6 4h12q2.5 0 2.5 2.5v8Q20.5 17 18 17h-7l-4.5 3.5V17H6q-2.5 0-2.5-2.5v-8Q3.5 4 6 4M8 8.5h8M8 12.5h5',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5',
  unread: `${box(3, 5, 18, 14)}M4 7.5l8 6 8-6`,
  up: 'M12 19V5M6 11l6-6 6 6',
};

export type IconName = keyof typeof PATHS;

/**
 * Renders an icon.
 * @param label the accessible name; omit it if adjacent text says the same
 */
export function Icon({ name, label }: { name: IconName; label?: string }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" role="img" aria-label={label} aria-hidden={label === undefined}>
      <path d={PATHS[name]} />
    </svg>
  );
}

export function IconButton({ icon, label, ...rest }: { icon: IconName; label: string } & ComponentProps<'button'>) {
  return (
    <button type="button" class="icon-button" aria-label={label} title={label} {...rest}>
      <Icon name={icon} />
    </button>
  );
}

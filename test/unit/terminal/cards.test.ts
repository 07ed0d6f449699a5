/** How the window draws cards and alerts, and the keys for them. */

import { type Card, textOfCards } from '../../../src/chat/values/cards';
import { view } from '../../../src/terminal/screen';
import { cellsOf } from '../../../src/terminal/state/cells';
import { needsTick } from '../../../src/terminal/update';
import { CODES } from '../../../src/terminal/view/links';
import { ASCII_GLYPHS, UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { alertMessage, FIRING, openAlert, openAlerts, RESOLVED } from '../client/alerts';
import { message, OWN, roomEvent } from '../client/events';
import { alertRow } from '../client/schedules';
import { HOSTILE, WITH_INVISIBLE } from './hostile-text';
import { inputRows, Story } from './window-model';

const bare = (row: string) => row.replace(new RegExp(CODES, 'g'), '').trimEnd();
/** The rows below the user's own join and the heading of the first message. */
const rowsOf = ({ state }: Story, glyphs = UNICODE_GLYPHS) => view(state, glyphs).conversation.slice(3).map(bare);
const cardMessage = (...cards: Card[]) => message({ index: 2, nick: 'ci', bot: true, text: textOfCards(cards), cards });
const reply = (index: number, nick: string) => message({ index, nick, target: 2, threadOnly: true });

const DISK: Card = {
  title: 'DiskFull on db-2',
  url: 'https://prom.example/graph',
  text: 'Only **3 %** is left.',
  fields: [
    { name: 'env', value: 'prod' },
    { name: 'mount', value: '/var/lib/postgresql' },
    { name: 'team', value: 'the databases of Europe' },
  ],
  buttons: [{ label: 'Runbook', url: 'https://wiki.example/disk' }],
  footer: 'Alertmanager',
};

describe('an alert', () => {
  test('takes three rows while it fires, shows how often it was reported, and is unfolded by Alt-M', () => {
    const story = Story.online({ columns: 50, rows: 24 }).hear(
      alertMessage(2, FIRING, DISK),
      openAlerts([openAlert({ reports: 7 })]),
    );
    expect(rowsOf(story)).toEqual([
      ' ✗ FIRING  DiskFull on db-2 (prom.example)',
      ' ▌ critical · 12 min · 7 times',
      ' ▌ Only 3 % is left. …',
    ]);
    expect(rowsOf(story.press('M-m')).slice(2)).toEqual([
      ' ▌ Only 3 % is left.',
      ' ▌ env: prod   mount: /var/lib/postgresql',
      ' ▌ team: the databases of Europe',
      ' ▌ [Runbook] (wiki.example)',
      ' ▌ Alertmanager',
    ]);
  });

  test('says in a fourth row why it has paged nobody', () => {
    const quiet = { ...FIRING, whyNoPage: 'its sender has no group to page' };
    const story = Story.online({ columns: 50, rows: 24 }).hear(
      alertMessage(2, quiet, DISK),
      openAlerts([openAlert({ reports: 7, calling: false })]),
    );
    expect(rowsOf(story).slice(2)).toEqual([
      ' ▌ Only 3 % is left. …',
      ' ▌ paged nobody: its sender has no group to page',
    ]);
  });

  test('shrinks to one row once it is resolved, and shows a thread summary only if somebody besides its reporter has replied', () => {
    const card = { ...DISK, title: 'KubePersistentVolumeFillingUp in the namespace billing' };
    const story = Story.online({ columns: 59, rows: 24 }).hear(alertMessage(2, RESOLVED, card), reply(3, 'prom'));
    expect(rowsOf(story)).toEqual([' ✓ RESOLVED KubePersistentVolumeFillingUp … · after 10 min']);
    expect(rowsOf(story.hear(reply(4, 'bob'))).at(-1)).toBe(' └ 2 replies · 09:10 · bob, prom');
  });

  test('lists the alerts that are grouped in it and the state of its escalation, also in a terminal without Unicode', () => {
    const listed = [
      { label: 'web-1', isFiring: true },
      { label: 'web-2', isFiring: false },
    ];
    const story = Story.online().hear(alertMessage(2, { ...FIRING, severity: 'warning', total: 9, listed }));
    story.hear(roomEvent({ event: 'urgency', state: 'held', target: 2, index: 2, position: 3 }));
    expect(rowsOf(story, ASCII_GLYPHS)).toEqual([
      ' ! FIRING  DiskFull · warning · 1 of 9 · 12 min',
      ' # x web-1   + web-2   and 7 more',
      expect.stringMatching(/^ # urgent · paged nobody.*paging/),
    ]);
  });

  test("is counted in the room's title while it fires, and the /alerts command jumps to it", () => {
    const rows = [openAlert(), openAlert({ index: 3, title: 'Slow', severity: 'info', stale: true })];
    const story = Story.online().hear(alertMessage(2), alertMessage(3), openAlerts(rows));
    expect(bare(view(story.state, UNICODE_GLYPHS).title)).toMatch(/^ #lobby ─+ 2 firing: \/alerts$/);
    expect(needsTick(story.state)).toBe(true);
    const listed = [alertRow(2), alertRow(3, { title: 'Slow', severity: 'info', position: alertMessage(3).position })];
    story.enter('/alerts').hear({ type: 'answer', what: 'open-alerts', args: { room: 'lobby' }, rows: listed });
    expect(view(story.state, UNICODE_GLYPHS).conversation.slice(2).map(bare)).toEqual([
      expect.stringMatching(/info .*Slow/),
    ]);
    story.effects();
    expect(story.press('down', 'return').effects()).toMatchObject([{ query: { type: 'place', position: 3 } }]);
  });

  test('stays in view when it is unfolded at the top of the screen', () => {
    const later = Array.from({ length: 40 }, (_, at) => message({ index: 3 + at }));
    const story = Story.online()
      .hear(alertMessage(2, FIRING, DISK), ...later)
      .enter('/goto #2')
      .press('M-m');
    expect(view(story.state, UNICODE_GLYPHS).conversation.map(bare)[1]).toContain('▸✗ FIRING');
  });

  test('that pages the user is named in the URGENT row above the input', () => {
    const rows = [{ room: 'lobby', index: 2, state: 'waiting' }] as const;
    const story = Story.online().hear({ type: 'answer', what: 'urgent-messages', args: {}, rows, isNews: true });
    story.answer('escalation', {
      type: 'history',
      room: 'lobby',
      messages: [alertMessage(2, FIRING, DISK)],
      more: false,
    });
    expect(inputRows(story)[0]).toMatch(/^ URGENT prom in #lobby: DiskFull on db-2 +\| Ctrl-O/);
  });

  test('is resolved by Alt-G and Enter even if later messages follow it, and by /resolve in its thread', () => {
    const story = Story.online().hear(alertMessage(2), alertMessage(3, RESOLVED), message({ index: 4 }));
    const resolved = () => story.effects().flatMap((one) => (one.type === 'post' ? one.command : []));
    expect(story.press('M-g').room.draft).toBe('/resolve #2');
    story.press('return');
    expect(resolved()).toMatchObject([{ type: 'resolve-alert', index: 2 }]);
    story.enter('/thread #2').enter('/resolve');
    expect(resolved()).toMatchObject([{ type: 'resolve-alert', index: 2 }]);
  });

  test('has its timeline fetched by Alt-L, and by /timeline with its number', () => {
    const story = Story.online().hear(alertMessage(2), alertMessage(3, RESOLVED));
    const asked = () => story.effects().flatMap((one) => (one.type === 'query' ? one.query : []));
    story.press('M-l');
    expect(asked()).toContainEqual({ type: 'query', what: 'timeline', args: { room: 'lobby', index: 3 } });
    story.enter('/timeline #2');
    expect(asked()).toContainEqual({ type: 'query', what: 'timeline', args: { room: 'lobby', index: 2 } });
  });

  test("that the user's own script reported is skipped when Up selects a message to edit", () => {
    const own = { nick: 'alice', author: 1, session: OWN };
    const story = Story.online().hear(message({ ...own, index: 2, text: 'typed' }), { ...alertMessage(3), ...own });
    expect(story.press('up').state.edits).toMatchObject([{ message: { index: 2 } }]);
  });
});

describe('a message that consists of cards', () => {
  test("shows a bar beside each card, a symbol for the card's colour, and its links", () => {
    const story = Story.online().hear(cardMessage({ text: 'Build 7' }, { ...DISK, color: 'green', fields: [] }));
    expect(rowsOf(story)).toEqual([
      '   Build 7',
      ' ▌ ✓ DiskFull on db-2 (prom.example)',
      ' ▌ Only 3 % is left.',
      ' ▌ [Runbook] (wiki.example)',
      ' ▌ Alertmanager',
    ]);
    const drawn = view(story.state, UNICODE_GLYPHS).conversation.join();
    for (const url of [DISK.url, 'https://wiki.example/disk']) expect(drawn).toContain(`;${url}\u001b`);
    expect(story.enter('/open').enter('/open 2').effects()).toMatchObject([
      { address: DISK.url },
      { address: 'https://wiki.example/disk' },
    ]);
  });

  test('looks like an ordinary message if the cards contain only text', () => {
    const posted = cardMessage({ text: '**one**\n- two' }, { text: 'three', fields: [] });
    expect(rowsOf(Story.online().hear(posted))).toEqual(rowsOf(Story.online().hear({ ...posted, cards: undefined })));
  });

  test('is folded if it is long', () => {
    const story = Story.online().hear(cardMessage({ title: 'Log', text: Array(17).fill('line').join('\n') }));
    expect(rowsOf(story).at(-1)).toContain('8 more lines: Alt-M shows all');
    expect(rowsOf(story.press('M-m'))).toHaveLength(18);
  });
});

test.each([20, 80])(
  'hostile text in any part of a card stays inside a pane of %i columns, without control characters',
  (columns) => {
    for (let at = 0; at < HOSTILE.length; at += 40) {
      const text = HOSTILE.slice(at, at + 40).join(' ');
      const url = `https://a.example/${text.slice(0, 50)}`;
      const card = {
        title: text,
        url,
        text,
        fields: [{ name: text, value: text }],
        buttons: [{ label: text, url }],
        footer: text,
      };
      const alert = { ...RESOLVED, by: text, listed: [{ label: text, isFiring: true }] };
      for (const posted of [
        cardMessage(card),
        alertMessage(2, alert, card),
        alertMessage(2, { ...alert, ...FIRING }, card),
      ]) {
        const story = Story.online({ columns, rows: 500 }).hear(posted);
        const rows = [...rowsOf(story), ...rowsOf(story.press('M-m'))];
        const { conversation: width } = view(story.state, UNICODE_GLYPHS).layout;
        expect(
          rows.filter((row) => /[\p{Cc}\p{Cf}]/u.test(row.replace(WITH_INVISIBLE, '')) || cellsOf(row) > width),
        ).toEqual([]);
      }
    }
  },
);

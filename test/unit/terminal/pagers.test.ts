/** `/pager`, and the pane that it opens. */

import { plainCode } from '../../../src/chat/values/codes';
import type { PagerRow } from '../../../src/client/text/pagers';
import { view } from '../../../src/terminal/screen';
import { ASCII_GLYPHS, UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { Story } from './window-model';

const OFFERED: PagerRow = { service: 'pushover', status: 'none', isConfirmed: false, phoneSetting: 'Turn it up.' };
const NEW: PagerRow = {
  ...OFFERED,
  service: 'ntfy',
  status: 'unconfirmed',
  address: 'synod-1',
  serverUrl: 'https://ntfy.sh',
  subscribeUrl: 'ntfy://ntfy.sh/synod-1',
};
const answer = (...rows: PagerRow[]) => ({ type: 'answer', what: 'pagers', args: {}, rows }) as const;
const screen = (story: Story, glyphs = UNICODE_GLYPHS) => view(story.state, glyphs).conversation.join('\n');

test('/pager adds and removes a pager, and says what is missing', () => {
  const story = Story.online().enter('/pager ntfy').enter('/pager webhook +49 151 234').enter('/pager ntfy off');
  expect(story.effects().flatMap((effect) => (effect.type === 'post' ? [effect.command] : []))).toEqual([
    { type: 'set-pager', service: 'ntfy', address: '' },
    { type: 'set-pager', service: 'webhook', address: '+49 151 234' },
    { type: 'remove-pager', service: 'ntfy' },
  ]);
  expect(Story.online().enter('/pager pushover').notices.join()).toContain('/pager pushover needs your user key');
  expect(Story.online().enter('/pager sms').notices.join()).toContain('one of ntfy, pushover, webhook');
});

test('the pane asks for the code of a typed address, and /pager takes it with or without spaces', () => {
  const pane = Story.online()
    .enter('/pager')
    .hear(answer({ ...OFFERED, status: 'unconfirmed', awaitsCode: true }));
  expect(screen(pane)).toMatch(/Enter the code from the test page.*\/pager CODE/s);
  const story = Story.online().enter('/pager 123 456 789').enter('/pager 123456789');
  const codes = story
    .effects()
    .flatMap((one) => (one.type === 'post' && one.command.type === 'confirm-pager' ? plainCode(one.command.code) : []));
  expect(codes).toEqual(['123456789', '123456789']);
});

test('the pane shows how to subscribe to a new pager, and follows its state until it is closed', () => {
  const story = Story.online().enter('/pager').hear(answer(OFFERED, NEW));
  expect(screen(story)).toMatch(/█.*topic: synod-1.*Turn it up.*enter \/pager pushover and your user key/s);
  expect(screen(story, ASCII_GLYPHS)).not.toMatch(/█|scan/);
  expect(story.subscribed.map(({ what }) => what)).toContain('pagers');
  const failing = { ...answer({ ...NEW, status: 'failing', problem: '403: forbidden' }), isNews: true } as const;
  expect(screen(story.hear(failing))).toContain('Failing: 403: forbidden');
  expect(screen(story.press('escape').hear(failing))).not.toContain('Failing');
  expect(story.subscribed.map(({ what }) => what)).not.toContain('pagers');
});

test('/pager takes no ntfy topic, because a word such as "on" would become one that anybody can guess', () => {
  const story = Story.online().enter('/pager ntfy on');
  expect(story.effects().filter(({ type }) => type === 'post')).toEqual([]);
  expect(story.notices.join()).toContain('makes up one that nobody can guess');
});

test('the pane warns of a topic that Synod has not made up', () => {
  const shown = (address: string) =>
    screen(
      Story.online()
        .enter('/pager')
        .hear(answer({ ...NEW, address })),
    );
  expect(shown('alerts')).toContain('guesses');
  expect(shown(`synod-${'ab'.repeat(16)}`)).not.toContain('guesses');
});

test('without any service, the pane says what the operator must do', () => {
  expect(screen(Story.online().enter('/pager').hear(answer()))).toContain('cluster.json');
});

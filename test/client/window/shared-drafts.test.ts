/** Drafts follow a person to their other devices, and none is lost. */
import { textOf } from '../../../src/client/window/draft';
import { draftsOf, hasUnsharedDraft } from '../../../src/client/window/drafts';
import { editorOf } from '../../../src/client/window/model';
import { opening } from '../../../src/client/window/update';
import { message, presence, Story, TIME } from './window-model';

/** What the servers keep. */
let kept: Map<string, string>;
beforeEach(() => {
  kept = new Map();
});

/** A second without a key press. */
function pass(story: Story, seconds = 4): Story {
  for (let second = 1; second <= seconds; second += 1) {
    story.happen({ type: 'tick', time: TIME + 1000 * second, nextTryMs: undefined });
    if (send(story).model.areMarkersAsked) answer(story);
  }
  return send(story);
}

function send(story: Story): Story {
  for (const effect of story.effects()) {
    if (effect.type === 'post' && effect.command.type === 'draft') kept.set(effect.command.room, effect.command.text);
  }
  return story;
}

function answer(story: Story): Story {
  const rows = Array.from(kept, ([name, text]) => ({ name, text, count: 0 }));
  return story.hear({ type: 'answer', what: 'drafts', name: '', rows }, { type: 'markers', markers: [] });
}

/** The person looks at this window. */
function look(story: Story): Story {
  return answer(send(story.happen({ type: 'focus', focused: false }).happen({ type: 'focus', focused: true })));
}

const written = (story: Story) => textOf(editorOf(story.model));

test('text that waits appears on the other device, and is gone there once it is posted', () => {
  const [laptop, phone] = [answer(Story.online()), answer(Story.online())];
  laptop.type('half a');
  expect(pass(laptop, 2)).toBeDefined();
  expect(kept).toEqual(new Map());
  pass(laptop);
  expect(hasUnsharedDraft(laptop.model)).toBe(false);
  expect(written(look(phone))).toBe('half a');
  pass(phone.type(' thought'));
  expect(written(look(laptop))).toBe('half a thought');
  laptop.press('return');
  pass(laptop, 1);
  expect(written(look(phone))).toBe('');
});

test('of two drafts for one room the later one counts, and undo brings back the other', () => {
  const [laptop, phone] = [answer(Story.online()), answer(Story.online())];
  pass(laptop.type('from the laptop'));
  phone.type('from the phone');
  expect(written(look(phone))).toBe('from the phone');
  expect(written(look(laptop))).toBe('from the phone');
  expect(written(laptop.press('C-_'))).toBe('from the laptop');
});

test('a draft that the servers did not take stays', () => {
  const story = answer(Story.online());
  pass(story.type('precious'));
  kept.clear();
  expect(written(look(story))).toBe('precious');
});

test('undo brings back what another device has changed', () => {
  const [laptop, phone] = [answer(Story.online()), answer(Story.online())];
  pass(laptop.type('precious'));
  pass(look(phone).press('C-u'));
  expect(written(look(laptop))).toBe('');
  expect(written(laptop.press('C-_'))).toBe('precious');
});

test('leaving the window shares drafts at once, and the next window knows whether it is behind', () => {
  const laptop = answer(Story.online());
  const drafts = draftsOf(laptop.type('half a').model);
  send(laptop.happen({ type: 'focus', focused: false }));
  const saved = draftsOf(laptop.model);
  expect([drafts[0]?.isShared, saved]).toEqual([false, [{ name: 'lobby', text: 'half a', isShared: true }]]);
  kept.set('lobby', 'finished elsewhere');
  for (const [left, expected] of [
    [saved, 'finished elsewhere'],
    [drafts, 'half a'],
  ] as const) {
    const next = Story.online();
    next.model = {
      ...next.model,
      ...opening({ nick: 'alice', room: 'lobby', greeting: [], drafts: left }, next.model.size, 0).model,
    };
    expect(written(answer(next))).toBe(expected);
  }
});

test('a draft of a room that is not open waits for it', () => {
  const story = Story.online();
  kept.set('dev', 'later');
  expect(draftsOf(answer(story).model)).toEqual([{ name: 'dev', text: 'later', isShared: true }]);
});

test('a deleted draft does not come back when the other one changes their nick', () => {
  const story = pass(answer(Story.online()).enter('/query bob').type('never mind'));
  story.press('C-u').hear(presence({ room: '@rob', event: 'nick', text: 'rob' }));
  kept = new Map([['@rob', 'never mind']]);
  expect(written(look(pass(story)))).toBe('');
});

describe('going from one window to another', () => {
  const asksAt = (story: Story, seconds: number) => {
    story.effects();
    story.happen({ type: 'tick', time: TIME + 1000 * seconds, nextTryMs: undefined });
    return story.effects().some(({ type }) => type === 'ask');
  };

  test('the one that is left says at once how far the person has read, once', () => {
    const story = answer(Story.online()).hear(message({ index: 2 }));
    story.effects();
    const leave = () => story.happen({ type: 'focus', focused: false }).effects();
    expect(leave()).toEqual([{ type: 'post', command: { type: 'read', room: 'lobby', index: 2 }, id: '' }]);
    expect(leave()).toEqual([]);
  });

  test('the other one asks a second time, because its first question may overtake that', () => {
    const story = look(answer(Story.online()));
    expect([1, 2, 3, 4].map((second) => asksAt(answer(story), second))).toEqual([false, false, true, false]);
  });

  test('a draft that was posted elsewhere goes away, also if the terminal does not report the focus', () => {
    const story = pass(answer(Story.online()).type('half a'));
    story.hear(message({ nick: 'alice', text: 'half a thought', index: 2 }));
    expect([5, 6, 7].some((second) => asksAt(story, second))).toBe(true);
    kept.set('lobby', '');
    expect(written(answer(story))).toBe('');
  });
});

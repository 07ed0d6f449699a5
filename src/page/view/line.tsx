/** One line of a room. Text of others only ever becomes text nodes, and links with a harmless scheme. */

import { Component } from 'preact';
import { linkTo } from '../../client/commands/place';
import type { Echo } from '../../client/model/echoes';
import type { Line, Said } from '../../client/model/lines';
import type { MessageEvent } from '../../client/session/events';
import { clockOf } from '../../client/text/dates';
import { eventText, hashOfNick, outageText, quotation } from '../../client/text/events';
import { inert, inertLine } from '../../client/text/inert';
import { splitAtLinks } from '../../client/text/links';
import type { Chat } from '../chat';
import { Actions, Badges, showThread } from './line-actions';

const MARKS = { queued: '○', sent: '◐', agreed: '✓', failed: '✗' };
/** As many as the style sheet has. */
const COLOURS = 6;

interface LineProps {
  readonly chat: Chat;
  readonly line: Line;
  readonly isOwn: boolean;
  readonly ownNick: string;
  readonly ignored: readonly string[];
  /** The line that it answers, if that is at hand. */
  readonly answered: MessageEvent | undefined;
}

export class LineView extends Component<LineProps> {
  override shouldComponentUpdate(next: LineProps): boolean {
    return (['line', 'ownNick', 'ignored', 'answered'] as const).some((name) => next[name] !== this.props[name]);
  }

  render({ chat, line, isOwn, ownNick, ignored, answered }: LineProps) {
    const time = clockOf(line.time);
    return (
      <div class={`line ${line.type}`}>
        {line.type === 'message' ? (
          <a class="time" tabIndex={-1} href={`#${linkTo(line.room, line.position, ownNick)}`}>
            {time}
          </a>
        ) : (
          <span class="time">{time}</span>
        )}
        <p>
          {line.type === 'message' && line.target && (
            <button
              type="button"
              class="quote"
              tabIndex={-1}
              title="Show the thread"
              onClick={() => showThread(chat, line)}
            >
              <bdi>{inertLine(quotation(line.target, answered, ignored))}</bdi>
            </button>
          )}
          {contentOf(line)}
          {line.type === 'message' && <Badges chat={chat} line={line} />}
        </p>
        {line.type === 'message' && <Actions chat={chat} line={line} />}
        {line.type === 'failed' ? <Mark state="failed" /> : isOwn && <Mark state="agreed" />}
      </div>
    );
  }
}

function contentOf(line: Line) {
  switch (line.type) {
    case 'notice':
      return withLinks(line.text);
    case 'outage':
      return outageText(line.outage);
    case 'presence': {
      const text = eventText(line);
      return text.startsWith(line.nick)
        ? [<bdi key="nick">{line.nick}</bdi>, withLinks(text.slice(line.nick.length))]
        : withLinks(text);
    }
    case 'failed':
      return (
        <>
          <Post {...line} />
          <small>{inert(line.reason)}. /retry posts it again.</small>
        </>
      );
    default:
      return <Post {...line} />;
  }
}

export function EchoView({ echo }: { echo: Echo }) {
  return (
    <div class="line echo">
      <span class="time" />
      <p>
        <Post {...echo} />
      </p>
      <Mark state={echo.state === 'committed' ? 'agreed' : echo.state} />
    </div>
  );
}

function Post({ nick, nickNow = nick, text, action, notice, edited, deleted }: Said) {
  return (
    <>
      {action && '* '}
      {notice && '– '}
      <Nick nick={nickNow} /> <Text text={text} />
      {(deleted || edited) && <small class="changed">{deleted ? '(deleted)' : ' (edited)'}</small>}
    </>
  );
}

function Mark({ state }: { state: keyof typeof MARKS }) {
  return (
    <span class="mark" role="img" aria-label={state} title={state}>
      {MARKS[state]}
    </span>
  );
}

export function Nick({ nick }: { nick: string }) {
  return <bdi class={`nick colour-${hashOfNick(nick) % COLOURS}`}>{inert(nick)}</bdi>;
}

export function Text({ text }: { text: string }) {
  return <bdi>{withLinks(text)}</bdi>;
}

function withLinks(text: string) {
  return splitAtLinks(text).map((part, at) => {
    if (at % 2 === 0) return part;
    const isPlace = /^synod:/i.test(part);
    return (
      <a key={at} dir="ltr" href={isPlace ? `#${part}` : part} target={isPlace ? '_self' : '_blank'} rel="noreferrer">
        {part}
      </a>
    );
  });
}

/** What can be done with a message by a click. */

import { Component } from 'preact';
import type { Command } from '../../chat/commands';
import { ask, post, window } from '../../client/commands/actions';
import { LINE_COMMANDS, type LineCommand } from '../../client/commands/table';
import { beginCommand, pick, run } from '../../client/model/run-command';
import type { MessageEvent } from '../../client/session/events';
import { folded } from '../../client/text/folding';
import { inertLine } from '../../client/text/inert';
import { badgesFor } from '../../client/text/relevance';
import type { Chat } from '../chat';

interface Props {
  readonly chat: Chat;
  readonly line: MessageEvent;
}

export function showThread(chat: Chat, { index }: MessageEvent): void {
  chat.act((model) => run(model, ask({ type: 'thread', room: model.current.name, index })));
}

/** The buttons that a message has by what it says: to see all of it, and to take an invitation. */
export function Below({ chat, line, isOwn, isUnfolded }: Props & { isOwn: boolean; isUnfolded: boolean }) {
  const { index, invitation } = line;
  const rest = folded(line.text)?.rest;
  const [text, onClick] =
    invitation !== undefined && !isOwn
      ? [`Join #${invitation}`, () => chat.open(invitation)]
      : [
          rest && (isUnfolded ? 'Show less' : `Show ${rest}`),
          () => chat.act((model) => run(model, window({ type: 'fold', index }))),
        ];
  if (!text) return null;
  return (
    <span class="badges">
      <button type="button" onClick={onClick}>
        {text}
      </button>
    </span>
  );
}

/** What later events have added to a message. */
export function Badges({ chat, line }: Props) {
  const badges = badgesFor(line, chat.model.preferences.ignored, chat.model.person);
  if (badges.length === 0) return null;
  const send = (command: object) =>
    chat.act((model) => run(model, post({ ...command, room: model.current.name, index: line.index } as Command)));
  return (
    <span class="badges">
      {badges.map(({ label, title, isOwn, command }, at) => (
        <button
          key={at}
          type="button"
          title={inertLine(title)}
          aria-pressed={command && isOwn}
          onClick={() => (command ? send(command) : showThread(chat, line))}
        >
          <bdi>{inertLine(label)}</bdi>
        </button>
      ))}
    </span>
  );
}

/** A button for each command about a line. A click shows its choices. Tab passes over them: there are so many lines. */
export class Actions extends Component<Props, { open: LineCommand | undefined }> {
  private readonly close = () => this.setState({ open: undefined });

  render({ chat, line }: Props, { open }: this['state']) {
    const choose = (command: LineCommand, choice?: string) => {
      this.close();
      chat.act((model) => {
        const picked = pick(model, line.index);
        return choice === undefined
          ? beginCommand(picked, command)
          : run(picked, command.action(choice, '', model.current.name));
      });
      if (choice === undefined) document.querySelector('textarea')?.focus();
    };
    const button = (text: string, onClick: () => void, label?: string) => (
      <button key={text} type="button" tabIndex={-1} aria-label={label} onClick={onClick}>
        {text}
      </button>
    );
    return (
      <span
        class={open ? 'actions open' : 'actions'}
        onPointerLeave={({ pointerType }) => pointerType === 'mouse' && this.close()}
      >
        {open
          ? [
              ...(open.choices ?? []).map((choice) => button(choice, () => choose(open, choice))),
              button('…', () => choose(open), 'Others'),
              button('✕', this.close, 'Close'),
            ]
          : LINE_COMMANDS.filter((one) => isOffered(one, line, chat)).map((one) =>
              button(one.title, () => (one.choices ? this.setState({ open: one }) : choose(one))),
            )}
      </span>
    );
  }
}

/** Operators of the room may delete the lines of others, too. */
function isOffered({ title, of }: LineCommand, line: MessageEvent, { model }: Chat): boolean {
  if (title === 'Thread') return line.target !== undefined || line.replies !== undefined;
  // A long message has a button of its own.
  if (line.deleted || title === 'More') return false;
  const isOperator = () => model.current.people.some(({ nick, operator }) => operator && nick === model.nick);
  return of !== 'own' || line.author === model.person || (title === 'Delete' && isOperator());
}

/** What can be done with a message by a click. */

import { Component } from 'preact';
import type { Command } from '../../chat/commands';
import { post } from '../../client/commands/actions';
import { LINE_COMMANDS } from '../../client/commands/table';
import { beginCommand, pick, run } from '../../client/model/run-command';
import type { MessageEvent } from '../../client/session/events';
import { inertLine } from '../../client/text/inert';
import { badgesFor } from '../../client/text/relevance';
import type { Chat } from '../chat';

interface Props {
  readonly chat: Chat;
  readonly line: MessageEvent;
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
        <button key={at} type="button" title={inertLine(title)} aria-pressed={isOwn} onClick={() => send(command)}>
          <bdi>{inertLine(label)}</bdi>
        </button>
      ))}
    </span>
  );
}

/** A button for each command about a line. A click shows its choices. Tab passes over them: there are so many lines. */
export class Actions extends Component<Props, { open: (typeof LINE_COMMANDS)[number] | undefined }> {
  private readonly close = () => this.setState({ open: undefined });

  render({ chat, line }: Props, { open }: this['state']) {
    const choose = (choice?: string) => {
      this.close();
      if (!open) return;
      chat.act((model) => {
        const picked = pick(model, line.index);
        return choice === undefined
          ? beginCommand(picked, open)
          : run(picked, open.action(choice, '', model.current.name));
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
              ...open.choices.map((choice) => button(choice, () => choose(choice))),
              button('…', () => choose(), 'Others'),
              button('✕', this.close, 'Close'),
            ]
          : LINE_COMMANDS.map((one) => button(one.title, () => this.setState({ open: one })))}
      </span>
    );
  }
}

/** The dialog for starting a direct conversation with one or more people. */

import { Component } from 'preact';
import { MAX_IN_CONVERSATION } from '../../chat/limits';
import { fold } from '../../chat/names';
import type { Chat } from '../chat';
import { isTouch } from '../screen';
import { PersonRow } from './members';
import { Modal } from './modal';
import { knownPeople } from './people';
import { goTo } from './sidebar';

const MAX_SHOWN = 50;

export class NewConversation extends Component<{ chat: Chat }, { typed: string; chosen: readonly string[] }> {
  override state = { typed: '', chosen: [] as readonly string[] };

  render({ chat }: this['props'], { typed, chosen }: this['state']) {
    const name = typed.trim().replace(/^@/, '');
    const found = knownPeople(chat.model).filter(({ nick }) => fold(nick).includes(fold(name)));
    // Fall back to the typed name: people who share no room with the user are not listed, but can still be messaged.
    const nicks = chosen.length > 0 || name === '' ? chosen : [found[0]?.nick ?? name];
    const toggle = (nick: string) =>
      this.setState({ chosen: chosen.includes(nick) ? chosen.filter((one) => one !== nick) : [...chosen, nick] });
    const onSubmit = (event: Event) => {
      event.preventDefault();
      goTo(chat, `@${nicks.join()}`);
    };
    return (
      <Modal chat={chat} class="new-conversation" title="New direct message">
        <form onSubmit={onSubmit}>
          <input
            aria-label="Find a person"
            placeholder="Find a person"
            autocapitalize="none"
            autofocus={!isTouch()}
            onInput={({ currentTarget }) => this.setState({ typed: currentTarget.value })}
          />
          <div class="people">
            {found.length === 0 && (
              <p class="empty">
                {name ? 'Nobody in your rooms has that username.' : 'Nobody else is in your rooms yet.'}
              </p>
            )}
            {found.slice(0, MAX_SHOWN).map((person) => (
              <label key={person.nick} class="item">
                <PersonRow person={person} />
                <input
                  type="checkbox"
                  checked={chosen.includes(person.nick)}
                  disabled={chosen.length + 1 >= MAX_IN_CONVERSATION && !chosen.includes(person.nick)}
                  onChange={() => toggle(person.nick)}
                />
              </label>
            ))}
          </div>
          <button type="submit" class="primary" disabled={nicks.length === 0}>
            {nicks.length === 0 ? 'Choose one or more people' : `Message ${nicks.join(', ')}`}
          </button>
        </form>
      </Modal>
    );
  }
}

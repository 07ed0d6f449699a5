/** The full-screen image viewer. The arrow keys or a swipe move through the images of the room's loaded messages. */

import { Component } from 'preact';
import type { Attachment } from '../../chat/attachments';
import { isHidden, shownNick } from '../../client/model/messages';
import type { MessageEvent } from '../../client/session/events';
import { clockOf } from '../../client/text/dates';
import { formatBytes } from '../../lib/format';
import type { Chat } from '../chat';
import { Avatar, Nick } from './avatar';
import { isPicture } from './files';
import { Icon, IconButton } from './icon';
import { dayOf } from './message';
import { Modal } from './modal';

const SWIPE_PX = 60;

export class Viewer extends Component<{ chat: Chat; message: MessageEvent }, { zoomed: number }> {
  private touchedX: number | undefined;

  private neighbour(by: number): MessageEvent | undefined {
    const { chat, message } = this.props;
    const all = [...chat.model.current.entries].filter(
      (one): one is MessageEvent =>
        one.type === 'message' && isPicture(one.file) && !isHidden(one, chat.model.preferences),
    );
    return by < 0 ? all.findLast(({ index }) => index < message.index) : all.find(({ index }) => index > message.index);
  }

  private go(by: number | undefined): void {
    const message = by && this.neighbour(by);
    if (!message) return;
    this.props.chat.navigation.close();
    this.props.chat.navigation.open({ type: 'picture', message });
  }

  private readonly onTouch = ({ type, touches, changedTouches }: TouchEvent) => {
    const { clientX } = changedTouches[0] as Touch;
    const moved = type === 'touchend' ? (this.touchedX ?? clientX) - clientX : 0;
    const isZoomed = this.state.zoomed === this.props.message.index || (visualViewport?.scale ?? 1) > 1;
    this.touchedX = type === 'touchstart' && touches.length === 1 && !isZoomed ? clientX : undefined;
    if (Math.abs(moved) > SWIPE_PX) this.go(Math.sign(moved));
  };

  render({ chat, message }: this['props'], { zoomed }: this['state']) {
    const { url = '', name, bytes } = message.file as Attachment;
    const isZoomed = zoomed === message.index;
    const nick = shownNick(message);
    return (
      <Modal chat={chat} class="viewer" title={name} isBare>
        {/* biome-ignore lint/a11y/noStaticElementInteractions: the keys of its buttons come here */}
        <div onKeyDown={({ key }) => isZoomed || this.go({ ArrowLeft: -1, ArrowRight: 1 }[key])}>
          <div class="bar">
            <Avatar nick={nick} bot={message.bot} />
            <p>
              <Nick nick={nick} bot={message.bot} />
              <small>
                {dayOf(message.time, chat.model.time, 'short')}, {clockOf(message.time)} · <bdi>{name}</bdi> ·{' '}
                {formatBytes(bytes)}
              </small>
            </p>
            {this.neighbour(-1) && <IconButton icon="back" label="Previous image" onClick={() => this.go(-1)} />}
            {this.neighbour(1) && <IconButton icon="next" label="Next image" onClick={() => this.go(1)} />}
            <a class="icon-button" href={url} download={name} aria-label="Download" title="Download">
              <Icon name="download" />
            </a>
            <IconButton icon="close" label="Close" autofocus onClick={() => chat.navigation.close()} />
          </div>
          <div class="stage" onTouchStart={this.onTouch} onTouchEnd={this.onTouch}>
            <button
              type="button"
              aria-label="Show actual size"
              aria-pressed={isZoomed}
              onClick={() => this.setState({ zoomed: isZoomed ? 0 : message.index })}
            >
              <img key={url} src={url} alt={name} />
            </button>
          </div>
        </div>
      </Modal>
    );
  }
}

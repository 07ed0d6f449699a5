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

export class Viewer extends Component<{ chat: Chat; line: MessageEvent }, { zoomed: number }> {
  private touchedX: number | undefined;

  private neighbour(by: number): MessageEvent | undefined {
    const { chat, line } = this.props;
    const all = [...chat.model.current.lines].filter(
      (one): one is MessageEvent =>
        one.type === 'message' && isPicture(one.file) && !isHidden(one, chat.model.preferences),
    );
    return by < 0 ? all.findLast(({ index }) => index < line.index) : all.find(({ index }) => index > line.index);
  }

  private go(by: number | undefined): void {
    const line = by && this.neighbour(by);
    if (!line) return;
    this.props.chat.navigation.close();
    this.props.chat.navigation.open({ type: 'picture', line });
  }

  private readonly onTouch = ({ type, touches, changedTouches }: TouchEvent) => {
    const { clientX } = changedTouches[0] as Touch;
    const moved = type === 'touchend' ? (this.touchedX ?? clientX) - clientX : 0;
    const isZoomed = this.state.zoomed === this.props.line.index || (visualViewport?.scale ?? 1) > 1;
    this.touchedX = type === 'touchstart' && touches.length === 1 && !isZoomed ? clientX : undefined;
    if (Math.abs(moved) > SWIPE_PX) this.go(Math.sign(moved));
  };

  render({ chat, line }: this['props'], { zoomed }: this['state']) {
    const { url = '', name, bytes } = line.file as Attachment;
    const isZoomed = zoomed === line.index;
    const nick = shownNick(line);
    return (
      <Modal chat={chat} class="viewer" title={name} isBare>
        {/* biome-ignore lint/a11y/noStaticElementInteractions: the keys of its buttons come here */}
        <div onKeyDown={({ key }) => isZoomed || this.go({ ArrowLeft: -1, ArrowRight: 1 }[key])}>
          <div class="bar">
            <Avatar nick={nick} bot={line.bot} />
            <p>
              <Nick nick={nick} bot={line.bot} />
              <small>
                {dayOf(line.time, chat.model.time, 'short')}, {clockOf(line.time)} · <bdi>{name}</bdi> ·{' '}
                {formatBytes(bytes)}
              </small>
            </p>
            {this.neighbour(-1) && <IconButton icon="back" label="The picture before" onClick={() => this.go(-1)} />}
            {this.neighbour(1) && <IconButton icon="next" label="The next picture" onClick={() => this.go(1)} />}
            <a class="icon-button" href={url} download={name} aria-label="Download" title="Download">
              <Icon name="download" />
            </a>
            <IconButton icon="close" label="Close" autofocus onClick={() => chat.navigation.close()} />
          </div>
          <div class="stage" onTouchStart={this.onTouch} onTouchEnd={this.onTouch}>
            <button
              type="button"
              aria-label="Show it in its own size"
              aria-pressed={isZoomed}
              onClick={() => this.setState({ zoomed: isZoomed ? 0 : line.index })}
            >
              <img key={url} src={url} alt={name} />
            </button>
          </div>
        </div>
      </Modal>
    );
  }
}

/** The full-screen image viewer. The arrow keys or a swipe move through the images of the room's loaded messages. */

import { useRef, useState } from 'preact/hooks';
import type { Attachment } from '../../chat/values/attachments';
import type { MessageEvent } from '../../client/session/events';
import { isIgnored } from '../../client/text/relevance';
import { formatBytes } from '../../lib/format';
import type { Chat } from '../core/chat';
import { downloadLink } from '../core/file-login';
import { Icon, IconButton } from '../core/icon';
import { Avatar, Nick } from './avatar';
import { momentOf } from './day';
import { isPicture } from './files';
import { Modal } from './modal';

const SWIPE_PX = 60;

export function Viewer({ chat, message }: { chat: Chat; message: MessageEvent }) {
  const { current, settings } = chat.model;
  const [isZoomed, setZoomed] = useState(false);
  const swipeStartX = useRef<number>(undefined);
  const images = [...current.entries].filter(
    (one): one is MessageEvent => one.type === 'message' && isPicture(one.file) && !isIgnored(settings.ignored, one),
  );
  const previous = images.findLast(({ index }) => index < message.index);
  const next = images.find(({ index }) => index > message.index);

  const show = (other: MessageEvent | undefined) => {
    if (!other) return;
    setZoomed(false);
    chat.navigation.close();
    chat.navigation.open({ type: 'picture', message: other });
  };
  const onTouch = ({ type, touches, changedTouches }: TouchEvent) => {
    const { clientX } = changedTouches[0] as Touch;
    const moved = type === 'touchend' ? (swipeStartX.current ?? clientX) - clientX : 0;
    const isPanning = isZoomed || (visualViewport?.scale ?? 1) > 1;
    swipeStartX.current = type === 'touchstart' && touches.length === 1 && !isPanning ? clientX : undefined;
    if (Math.abs(moved) > SWIPE_PX) show(moved < 0 ? previous : next);
  };

  const { url = '', name, bytes } = message.file as Attachment;
  const { href, ...saving } = downloadLink(url);
  return (
    <Modal chat={chat} class="viewer" title={name} isBare>
      {/* biome-ignore lint/a11y/noStaticElementInteractions: handles key events that bubble up from the buttons inside */}
      <div onKeyDown={({ key }) => isZoomed || show({ ArrowLeft: previous, ArrowRight: next }[key])}>
        <div class="bar">
          <Avatar of={message} bot={message.bot} />
          <p>
            <Nick of={message} bot={message.bot} />
            <small>
              {momentOf(message.time, chat.model.time)} · <bdi>{name}</bdi> · {formatBytes(bytes)}
            </small>
          </p>
          {previous && <IconButton icon="back" label="Previous image" onClick={() => show(previous)} />}
          {next && <IconButton icon="next" label="Next image" onClick={() => show(next)} />}
          <a class="icon-button" href={href} {...saving} aria-label="Download" title="Download">
            <Icon name="download" />
          </a>
          <IconButton icon="close" label="Close" autofocus onClick={() => chat.navigation.close()} />
        </div>
        <div class="stage" onTouchStart={onTouch} onTouchEnd={onTouch}>
          <button
            type="button"
            aria-label="Show actual size"
            aria-pressed={isZoomed}
            onClick={() => setZoomed(!isZoomed)}
          >
            <img key={url} src={url} alt={name} />
          </button>
        </div>
      </div>
    </Modal>
  );
}

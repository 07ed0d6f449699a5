/** Renders a message's file, the files that wait in an input, and the progress of uploads. */

import { useEffect, useRef } from 'preact/hooks';
import type { Attachment } from '../../chat/values/attachments';
import type { MessageEvent } from '../../client/session/events';
import { formatBytes } from '../../lib/format';
import { formatUpload } from '../../ui/uploads';
import type { AttachedFile } from '../core/attachments';
import type { Chat } from '../core/chat';
import type { Pane } from '../core/drafts';
import { downloadLink } from '../core/file-login';
import { focusInput } from '../core/focus';
import { Icon, IconButton } from '../core/icon';

/** The maximum size of an inline image, in CSS pixels. */
const MAX_WIDTH = 480;
const MAX_HEIGHT = 300;
/** An image that exceeds this size and has no preview is shown as a download link instead of inline. */
const MAX_SHOWN_BYTES = 4 * 1024 * 1024;
const THUMBNAIL_PX = 192;

export function isPicture(file: Attachment | undefined): boolean {
  return file?.type.startsWith('image/') === true;
}

/** Renders a message's file. Its space is reserved before it loads, so that the messages do not shift. */
export function FileView({ chat, message, file }: { chat: Chat; message: MessageEvent; file: Attachment }) {
  const { url = '', name, bytes, type, width, height, hasPreview } = file;
  const view = () => chat.navigation.open({ type: 'picture', message });
  if (isPicture(file) && (hasPreview || bytes <= MAX_SHOWN_BYTES)) {
    const scale = width && height && Math.min(1, MAX_WIDTH / width, MAX_HEIGHT / height);
    const size = scale
      ? {
          width: Math.ceil(scale * width),
          height: Math.ceil(scale * height),
          style: { aspectRatio: `${width} / ${height}` },
        }
      : { class: 'any-size' };
    return (
      <figure>
        <button type="button" class="picture" title={name} onClick={view}>
          <img src={hasPreview ? `${url}?preview` : url} alt={name} loading="lazy" {...size} />
        </button>
      </figure>
    );
  }
  return (
    <figure>
      {/* biome-ignore lint/a11y/useMediaCaption: uploaded files have no captions */}
      {type.startsWith('video/') && <video src={url} controls preload="metadata" class="any-size" />}
      {/* biome-ignore lint/a11y/useMediaCaption: uploaded files have no captions */}
      {type.startsWith('audio/') && <audio src={url} controls preload="none" />}
      <a class="file" {...downloadLink(url)}>
        <Icon name="file" />
        <bdi>{name}</bdi> <small>{formatBytes(bytes)}</small>
      </a>
    </figure>
  );
}

export function WaitingFile({ chat, pane, attached }: { chat: Chat; pane: Pane; attached: AttachedFile }) {
  const { file, prepared, keepsLocation = false } = attached;
  const remove = () => {
    chat.attachments.remove(attached);
    focusInput(pane);
  };
  const toggleLocation = () => {
    attached.keepsLocation = !keepsLocation;
    chat.redraw();
  };
  return (
    <li>
      {prepared?.original.width ? <Thumbnail file={file} preview={prepared.original.preview} /> : <Icon name="file" />}
      <div>
        <bdi class="truncated">{prepared?.original.name ?? file.name}</bdi>
        <small>{formatBytes(file.size)}</small>
        {prepared?.withoutLocation && (
          <label>
            <input type="checkbox" checked={!keepsLocation} onChange={toggleLocation} /> Remove location
          </label>
        )}
      </div>
      <IconButton icon="close" label={`Remove ${file.name}`} onClick={remove} />
    </li>
  );
}

/** Draws a local image on a canvas, because the content security policy allows no `blob:` URLs. */
function Thumbnail({ file, preview }: { file: File; preview: Uint8Array | undefined }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  useEffect(() => {
    void createImageBitmap(preview ? new Blob([preview.slice()]) : file).then((picture) => {
      const scale = THUMBNAIL_PX / Math.max(picture.width, picture.height);
      const width = Math.ceil(scale * picture.width);
      const height = Math.ceil(scale * picture.height);
      if (canvas.current)
        Object.assign(canvas.current, { width, height }).getContext('2d')?.drawImage(picture, 0, 0, width, height);
    });
  }, [file]);
  return <canvas ref={canvas} role="img" aria-label="Preview" />;
}

export function Uploads({ chat }: { chat: Chat }) {
  const cancel = (id: string) => chat.execute({ type: 'cancel', id });
  return chat.model.uploads.map((upload) => (
    <div key={upload.id} class="upload">
      <progress aria-label={`Sending ${upload.name}`} value={upload.sent} max={upload.bytes} />
      <small>{formatUpload(upload)}</small>
      <IconButton icon="close" label="Cancel" onClick={() => cancel(upload.id)} />
    </div>
  ));
}

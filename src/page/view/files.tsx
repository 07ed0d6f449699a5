/** The file of a line, and the files that are being sent. */
import type { Attachment } from '../../chat/attachments';
import { uploadWords } from '../../client/model/uploads';
import { formatBytes } from '../../lib/format';
import type { Chat } from '../chat';

/** The most that a picture takes of a conversation, in CSS pixels. */
const [MAX_WIDTH, MAX_HEIGHT] = [480, 300];
/** A larger picture without a preview is only loaded by a click. */
const MAX_SHOWN_BYTES = 4 * 1024 * 1024;

/** Each kind has its size before it is loaded, so that no line jumps. */
export function FileView({ file }: { file: Attachment }) {
  const { url = '', name, bytes, type, width, height, hasPreview } = file;
  const kind = type.split('/')[0];
  const scale = width && height && Math.min(1, MAX_WIDTH / width, MAX_HEIGHT / height);
  const size = scale ? { width: Math.ceil(scale * width), height: Math.ceil(scale * height) } : { class: 'any-size' };
  const ratio = scale ? { aspectRatio: `${width} / ${height}` } : undefined;
  return (
    <figure>
      {kind === 'image' && (hasPreview || bytes <= MAX_SHOWN_BYTES) && (
        <a href={url} target="_blank" rel="noreferrer" tabIndex={-1}>
          <img src={hasPreview ? `${url}?preview` : url} alt={name} loading="lazy" style={ratio} {...size} />
        </a>
      )}
      {/* biome-ignore lint/a11y/useMediaCaption: nobody has written captions for it */}
      {kind === 'video' && <video src={url} controls preload="metadata" class="any-size" />}
      {/* biome-ignore lint/a11y/useMediaCaption: nobody has written captions for it */}
      {kind === 'audio' && <audio src={url} controls preload="none" />}
      <figcaption>
        <a href={url} rel="noreferrer" {...(kind === 'image' ? { target: '_blank' } : { download: name })}>
          <bdi>{name}</bdi>
        </a>{' '}
        <small>{formatBytes(bytes)}</small>
      </figcaption>
    </figure>
  );
}

export function Uploads({ chat }: { chat: Chat }) {
  const cancel = (id: string) => chat.act((model) => ({ model, effects: [{ type: 'cancel', id }] }));
  return (
    <>
      {chat.model.uploads.map((upload) => (
        <div key={upload.id} class="upload">
          <progress aria-label={`Sending ${upload.name}`} value={upload.sent} max={upload.bytes} />
          <small>{uploadWords(upload)}</small>
          <button type="button" onClick={() => cancel(upload.id)}>
            Cancel
          </button>
        </div>
      ))}
    </>
  );
}

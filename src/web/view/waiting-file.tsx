/** A file that waits in an input. */

import { useEffect, useRef } from 'preact/hooks';
import { formatBytes } from '../../lib/format';
import type { AttachedFile } from '../core/attachments';
import type { Chat } from '../core/chat';
import type { Pane } from '../core/drafts';
import { focusInput } from '../core/focus';
import { Icon, IconButton } from '../core/icon';

const THUMBNAIL_PX = 192;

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
      const [width, height] = [Math.ceil(scale * picture.width), Math.ceil(scale * picture.height)];
      if (canvas.current)
        Object.assign(canvas.current, { width, height }).getContext('2d')?.drawImage(picture, 0, 0, width, height);
    });
  }, [file]);
  return <canvas ref={canvas} role="img" aria-label="Preview" />;
}

/** The dialog controls for choosing the user's photo, and the chat's name and icon. */

import { errorEvent } from '../../client/session/events';
import { chatIcon, chatName } from '../core/branding';
import type { Chat } from '../core/chat';
import { Button, Field, type Outcome, SaveForm } from './controls';
import { Entry, Group } from './layout';
import { useDialogContext } from './queries';

/**
 * The side length in pixels and the media type of each kind of picture. An installed web app needs a 512-pixel icon.
 */
const FORMATS = { photo: [256, 'image/jpeg'], 'chat-icon': [512, 'image/png'] } as const;
type PictureUse = keyof typeof FORMATS;

export function PhotoEntry() {
  const { chat } = useDialogContext();
  return (
    <Entry title="Photo" detail="It is cropped to a square">
      {chat.model.profiles?.of(chat.model.person)?.photo && (
        <Button label="Remove" of="Photo" action={() => chat.requests.post({ type: 'remove-photo', who: '' })} />
      )}
      <Button label="Choose" of="Photo" action={() => choosePicture(chat, 'photo')} />
    </Entry>
  );
}

export function Branding() {
  const { chat } = useDialogContext();
  const { model, requests } = chat;
  return (
    <Group hint="They appear in the tab, the installed app and notifications. Anybody can see them on the sign-in page.">
      <SaveForm of="Name" action={(value) => requests.post({ type: 'set-chat-name', name: value('name') })}>
        <Field label="Name of the chat" name="name" defaultValue={chatName(model)} autocapitalize="words" />
      </SaveForm>
      <Entry title="Icon" picture={<img class="tile" src={chatIcon(model)} alt="" />}>
        {model.branding?.icon && (
          <Button label="Remove" of="Icon" action={() => requests.post({ type: 'remove-chat-icon' })} />
        )}
        <Button label="Choose" of="Icon" action={() => choosePicture(chat, 'chat-icon')} />
      </Entry>
    </Group>
  );
}

async function choosePicture(chat: Chat, use: PictureUse): Promise<Outcome> {
  const input = Object.assign(document.createElement('input'), { type: 'file', accept: 'image/*', hidden: true });
  // Safari may lose the events of an input that is not in the document.
  document.body.append(input);
  await new Promise((resolve) => {
    input.onchange = input.oncancel = resolve;
    input.click();
  });
  input.remove();
  const file = input.files?.[0];
  if (!file) return undefined;
  const content = await cropped(file, use).catch(() => undefined);
  if (!content) return errorEvent('bad-file', 'this file cannot be read as a picture; choose a PNG or JPEG file');
  const read = async (offset: number, length: number) => content.subarray(offset, offset + length);
  return chat.requests.upload({ room: '', use, name: file.name, bytes: content.length, read });
}

/** Crops a picture to its largest square and scales it. Re-encoding also removes its location and other metadata. */
async function cropped(file: File, use: PictureUse): Promise<Uint8Array> {
  const picture = await createImageBitmap(file);
  const [pixels, type] = FORMATS[use];
  const side = Math.min(picture.width, picture.height);
  const canvas = new OffscreenCanvas(pixels, pixels);
  const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D;
  Object.assign(context, { imageSmoothingQuality: 'high', fillStyle: '#fff' });
  // Paint a white background first, because JPEG would turn transparent pixels black.
  if (use === 'photo') context.fillRect(0, 0, pixels, pixels);
  // Crop a photo nearer to the top, because the face in a portrait is usually above the middle.
  const top = (picture.height - side) / (use === 'photo' ? 4 : 2);
  context.drawImage(picture, (picture.width - side) / 2, top, side, side, 0, 0, pixels, pixels);
  return new Uint8Array(await (await canvas.convertToBlob({ type, quality: 0.85 })).arrayBuffer());
}

/**
 * The files that the user has attached to a message input, until their upload is complete. If the tab closes first, the
 * contents are lost; only the file names and captions are saved (see unsent.ts).
 */

import type { ClientEvent } from '../../client/session/events';
import type { FileToSend } from '../../client/session/transfers';
import { draftOf, returnToDraft } from '../../ui/drafts';
import type { RoomModel } from '../../ui/room-model';
import { findRoom, idOrName, recipientsOf } from '../../ui/rooms';
import type { Chat } from './chat';
import type { Pane } from './drafts';
import type { PreparedFile } from './files';
import type { Unsent } from './unsent';

export interface AttachedFile {
  /** The ID by which the client's events refer to this file's upload. */
  readonly id: string;
  /** The key of the draft to which the file is attached. */
  readonly draft: string;
  readonly file: File;
  /** The room or thread that it was attached in. */
  readonly place: RoomModel;
  /** The file with its preview and dimensions, ready for upload; undefined while that is being prepared. */
  prepared?: PreparedFile;
  keepsLocation?: boolean;
  /** Set during the upload: the caption as it was typed; '' for none. */
  caption?: string | undefined;
  fileId?: string;
}

type Message = Pick<FileToSend, 'room' | 'text' | 'target' | 'inRoom'>;

const MAX_FILES_PER_DRAFT = 20;

export class Attachments {
  private files: readonly AttachedFile[] = [];
  private lastId = 0;
  /** Images are decoded one at a time, to limit memory use. Uploads wait in the same queue, which keeps their order. */
  private queue = Promise.resolve();

  constructor(private readonly chat: Chat) {}

  /** The files that are waiting or uploading. */
  get unsent(): readonly Unsent[] {
    return this.files.map((one) => ({ draft: this.captionOf(one), fileName: one.file.name, fileId: one.fileId ?? '' }));
  }

  private captionOf({ place, caption = '' }: AttachedFile) {
    const name = findRoom(this.chat.model, place.key)?.name ?? place.name;
    return draftOf({ ...place, name, isUrgent: false }, caption);
  }

  waitingIn(draft: string): readonly AttachedFile[] {
    return this.files.filter((one) => one.draft === draft && one.caption === undefined);
  }

  add(pane: Pane, files: readonly File[]): void {
    const { toasts, redraw, drafts } = this.chat;
    const draft = drafts.keyOf(pane);
    const place = this.chat.modelOf(pane).current;
    if (this.waitingIn(draft).length + files.length > MAX_FILES_PER_DRAFT)
      return toasts.add(`You can send up to ${MAX_FILES_PER_DRAFT} files at a time.`, true);
    for (const file of files) {
      const attached: AttachedFile = { id: `upload ${++this.lastId}`, draft, file, place };
      this.files = [...this.files, attached];
      this.queue = this.queue.then(async () => {
        try {
          attached.prepared = await (await import('./files')).prepare(file);
        } catch (error) {
          toasts.add(`Could not attach ${file.name}: ${(error as Error).message}`, true);
          this.returnToInput(attached);
          this.remove(attached);
        }
        redraw();
      });
    }
    redraw();
  }

  remove(attached: AttachedFile): void {
    this.files = this.files.filter((one) => one !== attached);
    this.chat.saveDrafts();
    this.chat.redraw();
  }

  /** Uploads a draft's files, as one message each. The first one gets the caption. */
  send(draft: string, message: Message, typed: string): void {
    for (const [at, attached] of this.waitingIn(draft).entries()) {
      attached.caption = at === 0 ? typed : '';
      this.queue = this.queue.then(() => {
        const { prepared, keepsLocation, id } = attached;
        if (!prepared) return;
        const file = { ...prepared.original, ...(!keepsLocation && prepared.withoutLocation) };
        const { client, model } = this.chat;
        const destination = { ...recipientsOf(model, message.room), room: idOrName(model, message.room) };
        client.transfers.upload({ ...file, ...message, ...destination, text: at === 0 ? message.text : '' }, id);
      });
    }
  }

  /**
   * Removes a file from the list once it is posted. If its upload is refused or cancelled, the file is attached to the message input again.
   */
  onEvent(event: ClientEvent): void {
    const attached = this.files.find(({ id }) => 'id' in event && id === event.id);
    if (!attached) return;
    if (event.type === 'ack') return this.remove(attached);
    if (event.type === 'error') this.returnToInput(attached);
    if (event.type === 'upload') attached.fileId = event.file;
    this.chat.saveDrafts();
  }

  private returnToInput(attached: AttachedFile): void {
    this.chat.act((model) => returnToDraft(model, this.captionOf(attached)));
    attached.caption = undefined;
  }
}

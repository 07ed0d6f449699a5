/**
 * People's photos, and the chat's name and icon. A picture is an ordinary upload that is attached to no message (ADR 39), so its
 * bytes stay on disk, and are erased like those of any file.
 */

import { nameOrId, type Of, oneOf, record, text, textTo, withDefault } from '../../../lib/schema';
import { command, feature, query, type Result } from '../../rules/feature';
import { findPerson } from '../../rules/nicks';
import { refuseMuted, requireAdmin } from '../../rules/preconditions';
import type { ChatState } from '../../state/state';
import { singleRow } from '../../state/table';
import { FileId } from '../../values/attachments';
import { cleanProfileText, MAX_PROFILE_UNITS } from '../../values/display-names';
import type { PersonKey } from '../../values/ids';
import { refuse } from '../../values/refusals';
import { Profiles, updateProfile } from '../profiles/profiles';
import { type AdminResult, adminCommand } from '../rooms/moderation';
import { Files, isWhole, type StoredFile, uploadOf } from './uploads';

export const PictureUse = oneOf(['photo', 'chat-icon']);
export type PictureUse = Of<typeof PictureUse>;

export const MAX_PICTURE_BYTES = 1024 * 1024;

/** `icon` is a file ID. A field is '' if it is not set. */
const BRANDING = { name: textTo(MAX_PROFILE_UNITS), icon: textTo(32) };
const BrandingRow = record(BRANDING);
export type BrandingRow = Of<typeof BrandingRow>;
export const NO_BRANDING: BrandingRow = { name: '', icon: '' };

/** The chat's name and icon. They are public, because the signed-out page shows them. */
export const Branding = singleRow('branding', BrandingRow, NO_BRANDING);

export function refusePicture({ type, bytes }: Pick<StoredFile, 'type' | 'bytes'>): Result {
  if (!/^image\/(png|jpeg|webp)$/.test(type)) return refuse('not-a-picture');
  return bytes > MAX_PICTURE_BYTES ? refuse('picture-too-large', MAX_PICTURE_BYTES) : undefined;
}

/** Returns the file with the photo of `owner`, or the file with the chat's icon if `owner` is omitted. */
export function pictureOf(state: ChatState, owner?: PersonKey): StoredFile | undefined {
  return state.table(Files).get(owner ? state.table(Profiles).of(owner).photo : state.table(Branding).of().icon);
}

/** Replaces or removes the photo of `owner`, or the chat's icon if `owner` is omitted. The previous file is deleted. */
export function replacePicture(state: ChatState, file: StoredFile | undefined, owner?: PersonKey): undefined {
  const previous = pictureOf(state, owner);
  if (previous) state.table(Files).delete(previous.id);
  // The icon has no author, so that it stays if the admin who chose it is erased.
  if (file) state.table(Files).put(owner ? { ...file, use: 'photo' } : { ...file, use: 'chat-icon', author: 0 });
  if (owner) updateProfile(state, owner, { photo: file?.id ?? '' });
  else state.table(Branding).merge({ icon: file?.id ?? '' });
}

const setPicture = command(
  'set-picture',
  { use: PictureUse, file: FileId },
  ({ application, state, person, actor, author }, { use, file: id }): Result => {
    const owner = use === 'photo' ? person.key : undefined;
    const denied = owner ? refuseMuted(state, owner) : requireAdmin(state, actor, 'set-icon');
    if (denied) return denied;
    if (person.role === 'anonymous') return refuse('anonymous-profile');
    // Accept a duplicate. No event confirms this command, so a client that lost its session sends it again.
    if (pictureOf(state, owner)?.id === id) return undefined;
    const file = uploadOf(state, person, id);
    const refusal = file && isWhole(file) ? refusePicture(file) : refuse('no-upload');
    if (refusal) return refusal;
    replacePicture(state, file, owner);
    if (!owner) application.audit(author, "changed the chat's icon");
  },
);

const removePhoto = command(
  'remove-photo',
  { who: withDefault(nameOrId, '') },
  ({ application, state, person, actor, author }, { who }): Result => {
    const found = who === '' ? person : findPerson(state, who);
    if (found?.key === person.key) return replacePicture(state, undefined, person.key);
    const denied = requireAdmin(state, actor, 'remove-photos');
    if (denied || !found) return denied ?? refuse('no-such-nick', who);
    replacePicture(state, undefined, found.key);
    application.audit(author, `removed the photo of ${found.nick}`);
  },
).publish("remove your photo; with `who`, an admin removes anybody's, even if they have left the chat");

const setChatName = adminCommand('set-chat-name', { name: text }, ({ state }, { name }): AdminResult => {
  if (name.length > MAX_PROFILE_UNITS) return refuse('chat-name-too-long', MAX_PROFILE_UNITS);
  state.table(Branding).merge({ name: cleanProfileText(name) });
  return `named the chat ${state.table(Branding).of().name || 'Synod'}`;
}).publish("set the chat's name; for admins");

const removeChatIcon = adminCommand('remove-chat-icon', {}, ({ state }): AdminResult => {
  replacePicture(state, undefined);
  return "removed the chat's icon";
}).publish("remove the chat's icon; for admins");

/** Anybody may send this query without a session, because the sign-in page shows the name and icon. */
const branding = query('branding', {
  summary: "the chat's name and icon",
  row: BRANDING,
  scope: () => '',
  answer: ({ state }) => [state.table(Branding).of()],
  format: (rows) => rows.map(({ name }) => `this chat is called ${name || 'Synod'}`),
});

export const pictures = feature({
  commands: [setPicture, removePhoto, setChatName, removeChatIcon],
  queries: [branding],
  tables: [Branding],
  access: { guests: ['set-picture', 'remove-photo', 'branding'] },
});

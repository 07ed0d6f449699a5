/** The package's entry, `synod`: a client for programs. `docs/LIBRARY.md` is the guide. */
export type { Attachment } from '../chat/attachments';
export type { Chat, Found, Message, RoomCommand, RoomEvent, UploadOptions } from './chat';
export { type ConnectOptions, connect } from './connect';
export { SynodError } from './error';

/** The package's entry, `synod`: a client for programs. `docs/LIBRARY.md` is the guide. */
export type { Attachment } from '../../chat/attachments';
export type {
  Answers,
  Chat,
  ChatCommand,
  ChatEvent,
  ConsumeOptions,
  Found,
  Lock,
  LockOptions,
  Message,
  PostOptions,
  RoomEvent,
  UploadOptions,
} from './chat';
export { type ConnectOptions, connect } from './connect';
export { SynodError } from './error';

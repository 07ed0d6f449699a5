/** The entry point of the `synod` package: a client library for programs. See `docs/how-to/library.md` for a guide. */
export type { Attachment } from '../../chat/values/attachments';
export type { Card } from '../../chat/values/cards';
export type * from './chat';
export { type ConnectOptions, connect } from './connect';
export { SynodError } from './error';

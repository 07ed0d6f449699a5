/** The package's entry, `synod`: a client for programs. `docs/LIBRARY.md` is the guide. */
export type { Chat, Message, RoomCommand, RoomEvent } from './chat';
export { type ConnectOptions, connect } from './connect';
export { SynodError } from './error';

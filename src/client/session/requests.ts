/** Turns a client's commands and queries into promises. The caller must pass the client's reply events to `settle`. */

import type { Command } from '../../chat/api/commands';
import type { WhichRoom } from '../../chat/values/room-address';
import type { Client } from './client';
import type { AckEvent, ClientEvent, ErrorEvent, InvitedEvent } from './events';
import type { Invitation } from './invitations';
import { PendingReplies } from './pending-replies';
import { withRoomId } from './posts';
import type { Query } from './queries';
import type { FileToSend } from './transfers';

type AnswerType<Type> = Type extends 'search' ? 'found' : Type extends 'query' ? 'answer' : Type;
export type AnswerTo<Sent extends Query> = Extract<ClientEvent, { readonly type: AnswerType<Sent['type']> }>;

export class Requests extends PendingReplies<ClientEvent> {
  constructor(
    private readonly client: () => Client,
    prefix = '',
    /** Finds the ID of a room that the user has open. */
    private readonly roomIdOf = (room: string): WhichRoom => room,
  ) {
    super(prefix);
  }

  post(command: Command): Promise<AckEvent | ErrorEvent> {
    return this.withId((id) => this.client().post(withRoomId(command, this.roomIdOf), id));
  }

  /** Creates an invitation with which a new device can log in. `room` is the room to name in the invitation link. */
  invite(invitation: Invitation, room?: string): Promise<InvitedEvent | ErrorEvent> {
    return this.withId((id) => this.client().invite(invitation, { id, line: 0 }, room));
  }

  upload(file: FileToSend): Promise<AckEvent | ErrorEvent> {
    return this.withId((id) => this.client().transfers.upload(file, id));
  }

  sendQuery<Sent extends Query>(query: Sent): Promise<AnswerTo<Sent> | ErrorEvent> {
    return this.withId((id) => this.client().sendQuery(query, { id, line: 0 }));
  }
}

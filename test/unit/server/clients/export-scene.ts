/** A server from which the tests export the data of a person. */

import type { Command } from '../../../../src/chat/api/commands';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { idOfSecret } from '../../../../src/chat/values/attachments';
import { eventsOf } from '../../../../src/chat/values/events';
import { TransferError, type Transfers } from '../../../../src/client/session/transfers';
import { exportEntries } from '../../../../src/client/text/person-export';
import type { ServerLimits } from '../../../../src/config/server-limits';
import type { ClientRequest } from '../../../../src/protocol/wire/client';
import { personKey } from '../../../support/people';
import { ServerHarness, UNLIMITED_QUERIES } from '../harness';

export const ANN = 1;
export const BOB = 2;
export const CAT = 3;

/** A server on which the admin Ann and the members Bob and Cat are all in the lobby and in the private room #staff. */
export class Scene {
  readonly server: ServerHarness;
  private readonly sent = new Map<number, number>();

  constructor(limits: Partial<ServerLimits> = {}, maxVersion?: number) {
    const access = { ...OPEN_TO_ALL, firstAdmin: personKey(ANN) };
    this.server = new ServerHarness({ ...UNLIMITED_QUERIES, ...limits }, undefined, access, undefined, maxVersion);
    for (const [at, nick] of ['ann', 'bob', 'cat'].entries()) {
      this.open(at + 1, nick);
      this.does(at + 1, { type: 'join', room: 'lobby' }, { type: 'join', room: 'staff' });
    }
    this.does(ANN, { type: 'set-room-option', room: 'staff', option: 'invite-only', on: true });
  }

  open(who: number, nick: string, more = {}): void {
    this.server.assign(who);
    this.server.open(who, who, nick, more);
    this.server.request(who, { type: 'read', after: this.server.core.status().position });
  }

  /** Submits a command as `who`. @returns the error code if the command was refused */
  tries(who: number, command: Command): string | undefined {
    const seq = (this.sent.get(who) ?? 0) + 1;
    this.sent.set(who, seq);
    this.server.submit(who, who, seq, [command], seq - 1);
    return this.server.toldTo(who, 'failed').find((one) => one.seq === seq)?.code;
  }

  does(who: number, ...commands: readonly Command[]): void {
    for (const command of commands) expect(this.tries(who, command)).toBeUndefined();
  }

  upload(who: number, content: string): string {
    const secret = idOfSecret(content);
    const file = idOfSecret(secret);
    this.does(who, { type: 'upload', secret, room: '', bytes: content.length, previewBytes: 0 });
    this.server.request(who, { type: 'chunk', id: 1, file, index: 1, bytes: Buffer.from(content, 'latin1') });
    this.server.pass(20);
    return file;
  }

  share(who: number, room: string, name: string, content: string): string {
    const file = this.upload(who, content);
    this.does(who, { type: 'share', room, file, name, text: '' });
    return file;
  }

  grant(who: number, nick: string): number {
    this.does(who, { type: 'export-person', who: nick });
    return this.server.acked(who, who).at(-1)?.firstPosition ?? 0;
  }

  ask(who: number, request: object) {
    this.server.request(who, { ...request, id: 7 } as ClientRequest);
    const answer = this.server.told.findLast(({ message }) => 'id' in message && message.id === 7)?.message;
    if (answer?.type === 'error') throw new TransferError(answer.code, answer.message);
    return answer;
  }

  download(who: number, file: string): Uint8Array {
    return Object(this.ask(who, { type: 'content', file, isPreview: false, offset: 0, length: 99 })).bytes;
  }

  /**
   * Downloads an export, and returns the content of each file by its path.
   * @param onEntry a function that is called before each file is read
   */
  async copy(who: number, grant: number, onEntry = (_: string) => {}): Promise<Record<string, string>> {
    const download = (file: string) => this.download(who, file);
    const transfers = {
      sendQuery: async (query: object) => this.ask(who, query),
      download: async function* (file: string) {
        yield download(file);
      },
    };
    const texts: Record<string, string> = {};
    const onIncomplete = (why: string) => Object.assign(texts, { why });
    for (const { name, input } of exportEntries(transfers as unknown as Transfers, grant, onIncomplete)) {
      onEntry(name);
      texts[name] = '';
      for await (const part of input) texts[name] += Buffer.from(part).toString('latin1');
    }
    return texts;
  }

  history(who: number, room: string): readonly string[] {
    const { runs } = Object(this.ask(who, { type: 'history', room, before: 0, limit: 99 }));
    return eventsOf(runs).map(({ nick, text }) => `${nick}: ${text}`);
  }
}

/** Answers what tools ask a server. Each answer comes at once, because peers wait at the same socket. */
import type { Checkup, PeerEnvelope } from '../../protocol/wire/peer';
import type { ServerCore } from '../core';

type Message = PeerEnvelope['message'];

const OF_TOOLS = [
  'StatusRequest',
  'StatusReply',
  'TrafficRequest',
  'TrafficReply',
  'CheckupRequest',
  'CheckupReply',
  'MembersRequest',
  'MembersReply',
  'RescueRequest',
  'RescueReply',
] as const;

/** Whether it is a question of a tool, or the answer to one. */
export function isOfTools(message: Message): message is Extract<Message, { type: (typeof OF_TOOLS)[number] }> {
  return (OF_TOOLS as readonly string[]).includes(message.type);
}

export class ToolRequests {
  private isChecking = false;
  private checkup: Checkup | undefined;

  /** @param checkHost examines the host of this server, if it has a real one; never rejects */
  constructor(private readonly checkHost: () => Promise<Checkup> | undefined) {}

  /** @returns undefined if this is not a question of a tool */
  answer(
    request: Message,
    core: Pick<ServerCore, 'status' | 'counters' | 'memberReport' | 'rescueReport'>,
  ): Message | undefined {
    switch (request.type) {
      case 'StatusRequest':
        return { type: 'StatusReply', status: core.status() };
      case 'TrafficRequest': {
        const { posts, agreements } = core.counters;
        const agreeUs = Math.round(1000 * agreements.sumMs);
        const traffic = { uptimeMs: core.status().uptimeMs, posts, rounds: agreements.count, agreeUs };
        return { type: 'TrafficReply', traffic };
      }
      case 'CheckupRequest':
        if (request.begin && !this.isChecking) void this.check();
        return { type: 'CheckupReply', checkup: this.checkup };
      case 'MembersRequest':
        return { type: 'MembersReply', report: core.memberReport() };
      case 'RescueRequest':
        return { type: 'RescueReply', ...core.rescueReport(request.rescue) };
      default:
        return undefined;
    }
  }

  private async check(): Promise<void> {
    this.isChecking = true;
    this.checkup = undefined;
    this.checkup = await this.checkHost();
    this.isChecking = false;
  }
}

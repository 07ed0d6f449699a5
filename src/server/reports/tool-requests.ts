/** Answers requests from command-line tools. Every reply is immediate, because peers share the socket and would be blocked. */
import type { Checkup, PeerEnvelope, ServerStatus } from '../../protocol/wire/peer';
import type { ServerCore } from '../core';

type Message = PeerEnvelope['message'];

const TOOL_MESSAGES = [
  'StatusRequest',
  'StatusReply',
  'CheckupRequest',
  'CheckupReply',
  'MembersRequest',
  'MembersReply',
  'RescueRequest',
  'RescueReply',
] as const;

/** Whether the message is a tool's request, or the reply to one. */
export function isToolMessage(message: Message): message is Extract<Message, { type: (typeof TOOL_MESSAGES)[number] }> {
  return (TOOL_MESSAGES as readonly string[]).includes(message.type);
}

export class ToolRequests {
  private isChecking = false;
  private checkup: Checkup | undefined;

  /** @param checkHost examines the host of this server, if it has a real one; never rejects */
  constructor(
    private readonly checkHost: () => Promise<Checkup> | undefined,
    private readonly status: () => ServerStatus,
  ) {}

  /** @returns the reply; undefined if the message is not a tool's request */
  answer(request: Message, core: Pick<ServerCore, 'memberReport' | 'rescueReport'>): Message | undefined {
    switch (request.type) {
      case 'StatusRequest':
        return { type: 'StatusReply', status: this.status() };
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

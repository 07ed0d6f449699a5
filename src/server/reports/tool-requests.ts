/**
 * Helpers for the requests of command-line tools such as `synod status`. Every request is answered immediately, because
 * the peers use the same socket and would be blocked until then.
 */
import type { Checkup, PeerEnvelope, RoundTrip } from '../../protocol/wire/peer';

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
  'RoundTripsRequest',
  'RoundTripsReply',
  'CoverageRequest',
  'CoverageReply',
  'FullHealthRequest',
  'FullHealthReply',
] as const;

/** Whether the message is a tool's request, or the reply to one. */
export function isToolMessage(message: Message): message is Extract<Message, { type: (typeof TOOL_MESSAGES)[number] }> {
  return (TOOL_MESSAGES as readonly string[]).includes(message.type);
}

export interface HostReport {
  readonly checkup: Checkup;
  readonly roundTrips: readonly RoundTrip[];
}

/** Examines the host in the background for `synod doctor`, which polls for the result. */
export class HostCheck {
  private isChecking = false;
  private report: HostReport | undefined;

  /**
   * @param checkHost examines the machine that this server runs on, and never rejects. It returns undefined if there is
   * no real machine, as in the simulator
   */
  constructor(private readonly checkHost: () => Promise<HostReport> | undefined) {}

  poll(begin: boolean): Message {
    if (begin && !this.isChecking) void this.check();
    return { type: 'CheckupReply', checkup: this.report?.checkup };
  }

  get roundTrips(): readonly RoundTrip[] {
    return this.report?.roundTrips ?? [];
  }

  private async check(): Promise<void> {
    this.isChecking = true;
    this.report = undefined;
    this.report = await this.checkHost();
    this.isChecking = false;
  }
}

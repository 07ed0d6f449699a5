/** The first frame on the web app's WebSocket. The gateway sends it as JSON; later frames are those of the client protocol. */

/** The gateway's first message to the web app: the settings that it needs to act as a client. */
export interface GatewayGreeting<Limits> {
  readonly cluster: string;
  readonly balancerKey: string;
  readonly limits: Limits;
  /** The gateway sends `ping` after this many milliseconds of silence. */
  readonly heartbeatMs: number;
}

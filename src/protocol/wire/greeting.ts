/** The gateway's first WebSocket message to the web app, sent as JSON: the settings that the web app needs to act as a client. */
export interface GatewayGreeting<Limits> {
  readonly cluster: string;
  readonly balancerKey: string;
  readonly limits: Limits;
  /** The gateway sends `ping` after this many milliseconds of silence. */
  readonly heartbeatMs: number;
}

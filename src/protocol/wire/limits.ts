/**
 * Limits on the size and structure of messages. Anything larger is not decoded. The limits of the chat are narrower
 * (chat/values/limits.ts).
 */

/** The maximum size of a message payload. The largest legitimate one carries log entries at the maximum batch size. */
export const MAX_PAYLOAD_BYTES = 8 * 1024 * 1024;
/** The maximum size of a payload from a client: enough for a full group of commands or the longest text. */
export const MAX_REQUEST_BYTES = 128 * 1024;
/**
 * The maximum size of a payload that a client sends, or that a gateway relays for a client. It leaves room for the
 * relay and encryption headers within `clientIntake.frameBytes`, because a balancer closes a connection that sends a
 * larger frame.
 */
export const MAX_SENT_BYTES = 71 * 1024;
/** The maximum total size and number of command groups in a `login`. They are small, as the server holds them before authentication. */
export const MAX_LOGIN_BYTES = 4096;
export const MAX_LOGIN_GROUPS = 8;
/** How deep arrays may nest. */
export const MAX_DEPTH = 10;
/** The maximum number of values in a payload, including those in nested arrays. */
export const MAX_VALUES = 1024 * 1024;
/** The maximum number of queries that one session subscribes to. */
export const MAX_SUBSCRIBED = 512;
/** The maximum number of values in a client request: enough for all subscriptions. An encoded group of commands counts as one. */
export const MAX_REQUEST_VALUES = 8 * MAX_SUBSCRIBED;
/** The maximum number of msgpack values in a log entry: enough for the largest group of commands, at seven values each. */
export const MAX_ENTRY_VALUES = 32 * 1024;
/** The maximum number of clients that one payload may be addressed to. */
export const MAX_FAN_OUT = 256 * 1024;

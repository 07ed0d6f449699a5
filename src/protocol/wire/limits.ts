/**
 * Limits on the size and structure of messages. Anything larger is not decoded. The limits of the chat are narrower
 * (chat/limits.ts).
 */

/** Bytes of one payload. The largest is a page of the log with batches as large as a configuration allows. */
export const MAX_PAYLOAD_BYTES = 8 * 1024 * 1024;
/** Bytes of a payload from a client: enough for a full group of commands or the longest text. */
export const MAX_REQUEST_BYTES = 128 * 1024;
/** How deep arrays may nest. */
export const MAX_DEPTH = 10;
/** Values in one payload, including those in its arrays. */
export const MAX_VALUES = 1024 * 1024;
/** Values in a request from a client. An encoded group in it counts as one. */
export const MAX_REQUEST_VALUES = 24;
/** Values in one entry of a batch: enough for a full group, with seven values for each command, its array included. */
export const MAX_ENTRY_VALUES = 32 * 1024;
/** Clients that one payload may be addressed to. */
export const MAX_FAN_OUT = 256 * 1024;

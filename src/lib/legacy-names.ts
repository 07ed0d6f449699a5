/** The names that release 0.2.0 stored, and that differ from today's. No other module knows them. */

// ---- Queries --------------------------------------------------------------------------------------------------------

/** How a server sends `too-many-queries`. Clients of 0.2.0 retry only after this string, and no client shows it. */
export const WIRE_TOO_MANY_QUERIES = 'too-many-questions';

/**
 * The Web Lock that the service worker holds while it shows a notification. If a tab lists the notifications meanwhile, Chromium
 * forgets the new one, which then cannot be closed.
 */
export const SHOWING_LOCK = 'showing';

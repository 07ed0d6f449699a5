/**
 * The name of the Web Lock that the service worker holds while it shows a notification. Tabs must not list the notifications at that
 * moment, because Chromium then loses track of the new notification, so that it can never be closed.
 */
export const SHOWING_LOCK = 'showing';

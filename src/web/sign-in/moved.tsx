/**
 * The banner that is shown if the web app was opened at another address than the chat's URL, such as a former one. A
 * browser's key works only at the origin that created it, so the banner offers to sign in at the new address.
 */

import { useState } from 'preact/hooks';
import { linkOf } from '../../client/session/invitations';
import type { Chat } from '../core/chat';
import { sentence } from '../core/notice-text';
import { turnOffPush } from '../core/push';

export function Moved({ chat, url }: { chat: Chat; url: string }) {
  const [isBusy, setBusy] = useState(false);
  const move = async () => {
    if (isBusy) return;
    setBusy(true);
    const outcome = await chat.requests.invite({ type: 'invite' });
    if (outcome.type === 'error') chat.toasts.add(sentence(outcome.message), true);
    else {
      // Turn off notifications at this address, or the user would get each of them twice, once from each address.
      await chat.prefer('notify', 'off', true);
      await turnOffPush(chat);
      location.assign(linkOf(url, { join: outcome.code, nick: chat.model.nick }));
    }
    setBusy(false);
  };
  return (
    <div class="banner offer">
      <p aria-live="polite">This chat is now at {new URL(url).host}.</p>
      <button type="button" onClick={move}>
        Sign in there
      </button>
    </div>
  );
}

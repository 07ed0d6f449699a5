/** The banner for somebody who has neither a passkey nor a recovery code, and so would be locked out by clearing their browser. */

import { useState } from 'preact/hooks';
import type { AckEvent, ErrorEvent, InvitedEvent } from '../../client/session/events';
import type { Chat } from '../core/chat';
import { IconButton } from '../core/icon';
import { sentence } from '../core/notice-text';
import { load, save } from '../core/storage';
import { createPasskey, hasPasskeys } from './passkey';

const SKIPPED = 'passkey skipped';
const OFFER_AGAIN_MS = 7 * 24 * 60 * 60_000;

export function PasskeyOffer({ chat }: { chat: Chat }) {
  const [code, setCode] = useState('');
  const [isBusy, setBusy] = useState(false);
  const close = () => {
    chat.mayBeLockedOut = false;
    chat.redraw();
  };
  const choose = (create: () => Promise<AckEvent | InvitedEvent | ErrorEvent>) => async () => {
    if (isBusy) return;
    setBusy(true);
    const outcome = await create();
    setBusy(false);
    if (outcome.type === 'invited') return setCode(outcome.code);
    if (outcome.type === 'error') return chat.toasts.add(sentence(outcome.message), true);
    chat.toasts.add('Passkey created.');
    close();
  };
  const skip = () => {
    save(SKIPPED, chat.model.time);
    close();
  };
  if (!code && chat.model.time < (load<number>(SKIPPED) ?? 0) + OFFER_AGAIN_MS) return null;
  return code ? (
    <div class="banner offer">
      <p aria-live="polite">
        Write down your recovery code. It signs you in once, and will not be shown again. <code>{code}</code>
      </p>
      <button type="button" onClick={() => chat.copy(code)}>
        Copy
      </button>
      {/* This button appears under the pointer, and the second half of a double click must not hide the code. */}
      <button type="button" onClick={(event) => event.detail < 2 && close()}>
        I have written it down
      </button>
    </div>
  ) : (
    <div class="banner offer">
      <p aria-live="polite">Keep your access if this browser is cleared or lost.</p>
      {hasPasskeys() && (
        <button type="button" onClick={choose(() => createPasskey(chat))}>
          Create a passkey
        </button>
      )}
      <button type="button" onClick={choose(() => chat.requests.invite({ type: 'add-recovery-code' }))}>
        Get a recovery code
      </button>
      <IconButton icon="close" label="Ask again in a week" onClick={skip} />
    </div>
  );
}

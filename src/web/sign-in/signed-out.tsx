/** The page for a browser without a session. It offers every way to sign in, and says whom to ask if none works. */

import { useEffect, useState } from 'preact/hooks';
import type { ErrorEvent } from '../../client/session/events';
import { chatName } from '../core/branding';
import { sentence } from '../core/notice-text';
import { NEXT_LINK, save } from '../core/storage';
import { Card, Ending } from '../view/welcome';
import { keyForSignIn, signIn } from './attempt';
import { hasPasskeys, signInWithPasskey } from './passkey';
import { finishSignIn, startSignIn, useProvider } from './provider';

const SIGNED_OUT = 'You are not signed in.';
/** The web app's own texts for some error codes, whose messages from the servers are written for terminal users. */
const REFUSALS: Readonly<Record<string, string>> = {
  'not-invited': SIGNED_OUT,
  'bad-code': 'This link or code is wrong, has expired, was revoked, or has already been used.',
};

function formatRefusal({ code, message }: ErrorEvent): string {
  return REFUSALS[code] ?? sentence(message);
}

/**
 * The sign-in page. `unsent` is text that the user had not posted when the session ended, shown so that they can copy
 * it.
 */
export function SignedOut({ reason, unsent }: { reason: ErrorEvent; unsent: string }) {
  const [refusal, setRefusal] = useState<ErrorEvent>();
  const [isBusy, setBusy] = useState(false);
  const provider = useProvider();
  const attempt = async (run: () => Promise<ErrorEvent | undefined>) => {
    if (isBusy) return;
    setBusy(true);
    setRefusal(await run().catch((error) => error));
    setBusy(false);
  };
  const onSubmit = (event: Event) => {
    event.preventDefault();
    const code = ((event.target as HTMLFormElement)[0] as HTMLInputElement).value.trim();
    const [, link] = code.split('#join=');
    if (link) location.assign(`#join=${link}`);
    else void attempt(() => signIn({ code: code.slice(0, 64) }));
  };
  if (!provider) return null;
  const text = formatRefusal(refusal ?? reason);
  const { code } = refusal ?? reason;
  if (code === 'other-person') return <OtherAccount />;
  const addDevice = (
    <>
      <b>Signed in on another device?</b> Click your name there, then Devices, then Add a device. Scan the QR code, or
      enter the code here.
    </>
  );
  return (
    <Card title={chatName()}>
      <p role="alert" class={refusal && !isBusy ? 'refusal' : undefined}>
        {isBusy ? 'Signing in…' : text}
      </p>
      {code === 'bad-code' && <p>{addDevice}</p>}
      {unsent && (
        <label>
          <small>This text may not have been sent. Copy it before you sign in:</small>
          <textarea readOnly value={unsent} />
        </label>
      )}
      {provider.name && (
        <button
          type="button"
          class="primary"
          aria-disabled={isBusy}
          onClick={() => attempt(async () => startSignIn(await keyForSignIn()))}
        >
          Sign in with {provider.name}
        </button>
      )}
      {hasPasskeys() && (
        <button
          type="button"
          class={provider.name ? undefined : 'primary'}
          aria-disabled={isBusy}
          onClick={() => attempt(signInWithPasskey)}
        >
          {provider.isRequired ? 'Guests: use a passkey' : 'Sign in with a passkey'}
        </button>
      )}
      <form onSubmit={onSubmit}>
        <input
          aria-label="Link or code"
          placeholder="Recovery code, device code or link"
          autocapitalize="none"
          autocomplete="off"
          spellcheck={false}
          required
        />
        <button type="submit" aria-disabled={isBusy}>
          Continue
        </button>
      </form>
      {code !== 'bad-code' && <small>{addDevice}</small>}
      <small>
        <b>Locked out?</b> Ask an admin of this chat to recover your account. You keep your rooms and messages.
      </small>
      <small>
        <b>New here?</b>{' '}
        {provider.name
          ? 'Your first sign-in creates your account.'
          : 'You need an invitation. Ask a member of this chat for a link.'}
      </small>
      {formatRefusal(reason) !== SIGNED_OUT && <a href=".">Open the chat again</a>}
    </Card>
  );
}

/**
 * The page for an invitation that is opened while somebody else is signed in. Signing out needs that account's session,
 * so the button loads the chat with the sign-out dialog open.
 */
export function OtherAccount() {
  const signOut = () => {
    save(NEXT_LINK, location.hash);
    history.replaceState(null, '', '#sign-out');
    location.reload();
  };
  return (
    <Ending text="This browser is signed in to a different account. Sign out first, or use another browser.">
      <button type="button" class="primary" onClick={signOut}>
        Sign out
      </button>
    </Ending>
  );
}

/** The screen to which the identity provider sends the browser back. */
export function ProviderAnswer({ onSignedIn }: { onSignedIn: () => void }) {
  const [refusal, setRefusal] = useState<ErrorEvent>();
  useEffect(() => void finishSignIn().then((failed) => (failed ? setRefusal(failed) : onSignedIn()), setRefusal), []);
  return refusal ? <SignedOut reason={refusal} unsent="" /> : <Card title="Signing in…">{null}</Card>;
}

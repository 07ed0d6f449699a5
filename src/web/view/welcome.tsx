/** The screens shown outside a session: accepting an invitation, waiting for a connection, and after the session has ended. */

import type { ComponentChildren } from 'preact';
import { Avatar, Nick } from './avatar';

function Card({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <main class="ending">
      <div>
        <img src="icon.svg" alt="" />
        <h1>{title}</h1>
        {children}
      </div>
    </main>
  );
}

/** The invitation screen. The single-use link is redeemed by a click and never on load, because mail scanners open links too. */
export function Joining({ nick, onJoin }: { nick: string; onJoin: () => void }) {
  return (
    <Card title="You are invited">
      <p class="muted">to the chat at {location.host}</p>
      {nick && (
        <p class="invited">
          <Avatar nick={nick} />
          <span>
            Join as <Nick nick={nick} />
          </span>
        </p>
      )}
      <button type="button" class="primary" onClick={onJoin}>
        Join
      </button>
      <small>You need no password: this browser stays signed in. The link works only once.</small>
      <small>
        To use a terminal instead, run <code>synod chat LINK</code> with this link.
      </small>
    </Card>
  );
}

/** The screen shown while the first connection keeps failing. The web app continues to retry. */
export function Waiting({ text }: { text: string }) {
  return (
    <Card title="No connection">
      <p role="alert">{text}</p>
      <small>Retrying automatically.</small>
    </Card>
  );
}

/** The screen shown when the session has ended or cannot start. @param unsent the user's unposted text, so that they can copy it */
export function Ending({ text, unsent }: { text: string; unsent?: string }) {
  const onSubmit = (event: Event) => {
    event.preventDefault();
    const code = ((event.target as HTMLFormElement)[0] as HTMLInputElement).value.trim();
    location.assign(`#join=${code.split('#join=').at(-1)}`);
  };
  return (
    <Card title="Synod">
      <p role="alert">{text}</p>
      {unsent && (
        <label>
          <small>This text may not have been sent:</small>
          <textarea readOnly value={unsent} />
        </label>
      )}
      <form onSubmit={onSubmit}>
        <input aria-label="Link or code" placeholder="Paste a link or a code" autocapitalize="none" required />
        <button type="submit" class="primary">
          Continue
        </button>
      </form>
      <small>Already signed in on another device? To get a code, open Devices there and choose Add a device.</small>
      <a href=".">Open the chat again</a>
    </Card>
  );
}

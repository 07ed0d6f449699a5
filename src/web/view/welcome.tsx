/** The screens shown outside a session: accepting an invitation, waiting for a connection, and a failed start. */

import type { ComponentChildren } from 'preact';
import { chatName } from '../core/branding';
import { Avatar, Nick } from './avatar';

export function Card({ title, children }: { title: string; children: ComponentChildren }) {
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
      <p class="muted">
        to {chatName()} at {location.host}
      </p>
      {nick && (
        <p class="invited">
          <Avatar of={nick} />
          <span>
            Join as <Nick of={nick} />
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

/** The screen shown if this browser cannot run the chat. */
export function Ending({ text, children }: { text: string; children?: ComponentChildren }) {
  return (
    <Card title={chatName()}>
      <p role="alert">{text}</p>
      {children}
      <a href=".">Open the chat again</a>
    </Card>
  );
}

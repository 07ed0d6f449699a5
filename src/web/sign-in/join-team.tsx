/** The page of a join link, where a newcomer chooses a name and a username. */

import { useState } from 'preact/hooks';
import { chatName } from '../core/branding';
import { sentence } from '../core/notice-text';
import { Card } from '../view/welcome';
import { signIn } from './attempt';
import { OtherAccount } from './signed-out';

const MAX_CHARS = 64;

/** Suggests `maria-lopez` for "Maria Lopez". The servers check whether the username is valid and free. */
function suggestUsername(name: string): string {
  const words = name.toLowerCase().match(/[\p{L}\p{M}\p{N}]+/gu);
  return words?.join('-') ?? '';
}

export function JoinTeam({ code }: { code: string }) {
  const [name, setName] = useState('');
  const [chosenNick, setNick] = useState<string>();
  const [refusal, setRefusal] = useState({ code: '', message: '' });
  const [isBusy, setBusy] = useState(false);
  const nick = (chosenNick ?? suggestUsername(name)).trim();
  const onSubmit = async (event: Event) => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    const refused = await signIn({ code: code.slice(0, MAX_CHARS), nick, fullName: name }).catch((error) => error);
    setRefusal(refused);
    setBusy(false);
  };
  if (refusal.code === 'other-person') return <OtherAccount />;
  const field = { required: true, maxLength: MAX_CHARS, dir: 'auto' } as const;
  return (
    <Card title="You are invited">
      <p class="muted">
        to {chatName()} at {location.host}
      </p>
      <form onSubmit={onSubmit}>
        <label class="field">
          <span>Your name</span>
          <input {...field} autocomplete="name" onInput={({ currentTarget }) => setName(currentTarget.value.trim())} />
        </label>
        <label class="field">
          <span>Username</span>
          <input
            {...field}
            autocapitalize="none"
            spellcheck={false}
            value={nick}
            onInput={({ currentTarget }) => setNick(currentTarget.value)}
          />
        </label>
        <p class={refusal.code === 'account-requested' ? undefined : 'refusal'} role="alert">
          {!isBusy && refusal.message && sentence(refusal.message)}
        </p>
        <button type="submit" class="primary" aria-disabled={isBusy}>
          {isBusy ? 'Joining…' : 'Join'}
        </button>
      </form>
      <small>
        Already a member? <a href=".">Sign in</a>
      </small>
      <small>
        To use a terminal instead, run <code>synod chat LINK</code> with this link.
      </small>
    </Card>
  );
}

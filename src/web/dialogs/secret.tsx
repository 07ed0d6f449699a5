/** Shows a newly created link, password or token. It is stored nowhere, so this is the only time it can be seen. */

import { useMemo, useRef } from 'preact/hooks';
import { encode } from 'uqr';
import type { InvitedEvent } from '../../client/session/events';
import { nameParts } from '../../client/text/names';
import { sanitizeLine } from '../../client/text/sanitize';
import { Button } from './controls';
import { Tile } from './layout';
import { useDialogContext, useRows } from './queries';

const SHOWN_ONCE = 'Copy it now: it will not be shown again.';

/** Returns the texts that accompany a new secret: the dialog's heading, the field's label, and advice on using it. */
function textsFor({ what, nick }: InvitedEvent, person: string): readonly [string, string, string] {
  const week = `Anyone who opens this link is signed in as ${person}, so send it only to them. It works once and expires in a week.`;
  switch (what) {
    case 'invite':
      return [
        'Scan this with your new device',
        'Link',
        'Anyone who opens this link is signed in as you. It works once and expires in ten minutes.',
      ];
    case 'invite-person':
    case 'invite-guest':
      return [`Invitation for ${person}${what === 'invite-guest' ? ', as a guest' : ''}`, 'Link', week];
    case 'add-join-link':
      return [
        'Join link',
        'Link',
        `Anyone who opens this link can join, so share it only with your team. ${SHOWN_ONCE}`,
      ];
    case 'recover':
      return [`New link for ${person}`, 'Link', week];
    case 'add-password':
      return ['Your IRC password', 'Password', `Log in with it as ${nick}. ${SHOWN_ONCE}`];
    case 'add-recovery-code':
      return ['Your recovery code', 'Code', 'It signs you in once. Write it down now: it will not be shown again.'];
    case 'add-token':
      return ['Your token', 'Token', `A program with this token acts as you. ${SHOWN_ONCE}`];
    case 'add-bot':
      return [`Token for ${nick}`, 'Token', `A program with this token acts as ${nick}. ${SHOWN_ONCE}`];
    case 'add-webhook':
      return [`Webhook URL for ${nick}`, 'URL', `Messages sent to this URL are posted as ${nick}. ${SHOWN_ONCE}`];
  }
}

function exampleFor({ what, link, token }: InvitedEvent): string | undefined {
  if (what === 'add-webhook') return `curl -d 'Hello from curl' ${link}`;
  return token && `curl ${new URL('api/me', location.href)} -H 'Authorization: Bearer ${token}'`;
}

/** Once the link has been used, returns a message that names the new device or person; '' until then. */
function useArrival({ what, nick }: InvitedEvent, name: string): string {
  const devices = useRows('devices', what === 'invite' ? {} : undefined).rows;
  const [person] =
    useRows('whois', what === 'invite-person' || what === 'invite-guest' || what === 'recover' ? { nick } : undefined)
      .rows ?? [];
  const before = useRef(devices);
  const arrival = useRef('');
  before.current ??= devices;
  const added = devices?.find(({ id }) => !before.current?.some((one) => one.id === id));
  arrival.current ||= added ? `${added.name} was added to your devices` : person?.online ? `${name} has joined` : '';
  return arrival.current;
}

export function Secret({ secret, onDone }: { secret: InvitedEvent; onDone(): void }) {
  const { requests, model } = useDialogContext().chat;
  const { what, nick, code, link, token } = secret;
  const [person] = nameParts(model.profiles, nick);
  const [heading, name, advice] = textsFor(secret, person);
  const example = exampleFor(secret);
  const url = name === 'Link' ? link : undefined;
  const isTyped = what === 'add-password' || what === 'add-recovery-code';
  const arrival = useArrival(secret, person);
  const revoke = () => requests.post(what === 'invite' ? { type: 'invite', code: '' } : { type: 'uninvite', nick });
  return (
    <section class="secret">
      {arrival && <Tile icon="check" health="healthy" />}
      <h3 aria-live="polite">{sanitizeLine(arrival || heading)}</h3>
      {!arrival && (
        <>
          <p class="hint">{sanitizeLine(advice)}</p>
          {url && <QrCode text={url} />}
          <Copyable name={name} text={isTyped ? code : (token ?? link ?? code)} isMain isWhole={isTyped} />
          {example && <Copyable name="Example" text={example} isWhole />}
          {what === 'add-webhook' && (
            <p class="hint">
              Alertmanager and Grafana take this URL as it is. Its last part is also a routing key for the Events API.
            </p>
          )}
          {what === 'invite' && (
            <p class="hint">
              No camera? Open this site on the new device and enter <code>{code}</code>
            </p>
          )}
        </>
      )}
      <div class="ends">
        {url && !arrival && what !== 'add-join-link' && <Button label="Revoke" look="danger" action={revoke} />}
        {url && !arrival && 'share' in navigator && (
          <button type="button" onClick={() => navigator.share({ url }).catch(() => {})}>
            Share
          </button>
        )}
        <button type="button" onClick={onDone}>
          Done
        </button>
      </div>
    </section>
  );
}

interface CopyableProps {
  readonly name: string;
  readonly text: string;
  readonly isMain?: boolean;
  /** Whether to show the whole text, because the user may have to read or retype it rather than copy it. */
  readonly isWhole?: boolean;
}

export function Copyable({ name, text, isMain, isWhole }: CopyableProps) {
  const { chat } = useDialogContext();
  const copy = () => chat.copy(text);
  return (
    <div class="entry">
      {/* biome-ignore lint/a11y/noLabelWithoutControl: the label wraps either an input or a textarea */}
      <label class="field">
        <span>{name}</span>
        {!isWhole ? (
          <input readOnly value={text} onFocus={({ currentTarget }) => currentTarget.select()} />
        ) : (
          <textarea readOnly rows={3} value={text} />
        )}
      </label>
      <button type="button" class={isMain ? 'primary' : undefined} aria-label={`Copy: ${name}`} onClick={copy}>
        Copy
      </button>
    </div>
  );
}

/** A QR code. It is black on white in every theme, so that cameras can scan it. */
export function QrCode({ text }: { text: string }) {
  const { data, size } = useMemo(() => encode(text, { border: 4 }), [text]);
  const path = useMemo(
    () => data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join(''),
    [data],
  );
  return (
    <svg class="qr" role="img" aria-label="QR code of the link" viewBox={`0 0 ${size} ${size}`}>
      <rect width={size} height={size} fill="#fff" />
      <path d={path} fill="#000" shape-rendering="crispEdges" />
    </svg>
  );
}

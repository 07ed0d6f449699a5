/**
 * Dialog sections about notification channels: the user's e-mail address, the button that sends a test notification,
 * and the admins' list of failing channels.
 */

import type { Delivery } from '../../chat/values/mail';
import { sentence } from '../core/notice-text';
import { Button, Field, Form, Switch } from './controls';
import { Entry, Group, Tile } from './layout';
import { useDialogContext, useRows } from './queries';

/** The user's notification channels; undefined while they are loading, or if the servers are too old to have them. */
export function useChannels() {
  return useRows('notification-channels', {}).rows?.[0];
}

/**
 * Shows the delivery status of one mail or notification.
 * @param accepted the text to show once it has been sent
 * @param isUnfinished whether the user still has something to do after that, such as entering a code
 */
export function DeliveryEntry({
  to,
  status,
  problem,
  accepted,
  isUnfinished,
}: Delivery & { accepted: string; isUnfinished?: boolean }) {
  const picture = {
    waiting: <Tile icon="clock" />,
    accepted: isUnfinished ? <Tile icon="clock" /> : <Tile icon="check" health="healthy" />,
    failed: <Tile icon="alert" health="down" />,
  }[status];
  const detail = { waiting: 'Sending…', accepted, failed: `Not sent: ${problem}` }[status];
  return <Entry picture={picture} title={to} detail={detail} />;
}

export function MailAddress() {
  const { requests } = useDialogContext().chat;
  const channels = useChannels();
  if (!channels) return null;
  const { email, verified, unread, hasMail, confirmation } = channels;
  const setAddress = (address: string) => requests.post({ type: 'set-mailbox', email: address });
  return (
    <Group title="E-mail" hint={hasMail && 'Urgent messages for you are mailed at once.'}>
      {!hasMail && <p class="nothing">This chat has no mail server. Whoever runs it can add one.</p>}
      {email && (
        <>
          <Entry title={email} detail="Confirmed">
            <Button label="Remove" of={email} action={() => setAddress('')} />
          </Entry>
          <Switch
            title="Also mail what I miss"
            detail="Mentions and direct messages that are unread after 15 minutes"
            value={unread}
            set={(on) => requests.post({ type: 'mail-unread', on })}
          />
        </>
      )}
      {hasMail && (
        <Form label={email ? 'Change' : 'Add'} of="E-mail address" action={(value) => setAddress(value('email'))}>
          <Field
            label={email ? 'Another address' : 'Your e-mail address'}
            name="email"
            type="email"
            autocomplete="email"
            required
            defaultValue={email ? '' : verified}
          />
        </Form>
      )}
      {confirmation && (
        <DeliveryEntry
          {...confirmation}
          isUnfinished
          accepted="Not confirmed yet. Enter the code that was sent to it"
        />
      )}
      {confirmation && confirmation.status !== 'failed' && (
        <Form
          label="Confirm"
          look="primary"
          action={(value) => requests.post({ type: 'confirm-mailbox', code: value('code') })}
        >
          <Field label="Code from the mail" name="code" autocomplete="one-time-code" required />
        </Form>
      )}
    </Group>
  );
}

export function NotificationTest() {
  const { requests } = useDialogContext().chat;
  const channels = useChannels();
  if (!channels) return null;
  const { email, test } = channels;
  return (
    <Group
      title="Test"
      hint="If a test was sent but does not show up, check the device’s settings or your spam folder."
    >
      <Entry
        key={email}
        title="Do notifications reach you?"
        detail="Tries your devices, your pagers and your e-mail address"
      >
        <Button label="Send me a test" action={() => requests.post({ type: 'test-notifications' })} />
      </Entry>
      <div aria-live="polite">
        {test.map((result, at) => (
          <DeliveryEntry key={at} {...result} accepted="Sent" />
        ))}
      </div>
    </Group>
  );
}

export function ChannelsForAdmins() {
  const { requests } = useDialogContext().chat;
  const channels = useChannels();
  const { rows } = useRows('channel-problems', {});
  if (!channels || !rows) return null;
  return (
    <Group title="Notifications">
      {rows.length === 0 && <p class="nothing">No failing channels, and no group that cannot be reached.</p>}
      {rows.map(({ text, advice, isProblem }) => (
        <Entry
          key={text}
          picture={<Tile icon="alert" health={isProblem ? 'down' : 'degraded'} />}
          title={sentence(text)}
          detail={`What to do: ${advice}`}
        />
      ))}
      {channels.hasMail && (
        <Switch
          title="Put message texts into mails"
          detail="Otherwise a mail says only who wrote, and where"
          value={channels.texts}
          set={(on) => requests.post({ type: 'mail-texts', on })}
        />
      )}
    </Group>
  );
}

/** The dialog that lists the user's credentials: browsers, terminals, passkeys, the recovery code, IRC passwords and API tokens. */

import { useEffect } from 'preact/hooks';
import { isPasskey, isRecoveryCode } from '../../chat/ids';
import { forgetUser } from '../sign-in/attempt';
import { createPasskey, hasPasskeys } from '../sign-in/passkey';
import { Button, Field, Form } from './controls';
import { formatDevice } from './format';
import { DialogLink, Entry, Group, List } from './layout';
import { useDialogContext, useRows } from './queries';
import { OwnSignOn } from './sign-on';

export function Devices() {
  const { chat } = useDialogContext();
  const { requests, model } = chat;
  const devices = useRows('devices', {});
  const [methods] = useRows('sign-in-methods', {}).rows ?? [];
  useEffect(() => () => void chat.checkSignInMethods(), []);
  return (
    <>
      <OwnSignOn />
      <Group>
        <Entry title="Sign in on another device" detail="With a QR code or a link">
          <Button label="Add a device" look="primary" action={() => requests.invite({ type: 'invite' })} />
        </Entry>
        {methods && hasPasskeys() && (
          <Entry title="Passkey" detail="Sign in with your fingerprint, face or PIN">
            <Button label="Create a passkey" action={() => createPasskey(chat)} />
          </Entry>
        )}
        {methods && (
          <Entry title="Recovery code" detail="Signs you in once if you lose your devices">
            <Button
              label="Get a recovery code"
              confirmText={methods.recoveryCode && 'Your present recovery code will stop working.'}
              action={() => requests.invite({ type: 'add-recovery-code' })}
            />
          </Entry>
        )}
        <DialogLink to="terminal" detail="With the code that synod chat shows" />
      </Group>
      <List title="Your devices" {...devices} empty="You have no devices." filter="Find a device">
        {(device) => (
          <Entry
            icon={isPasskey(device.key) || isRecoveryCode(device.key) ? 'key' : 'device'}
            title={device.name}
            tags={[device.current && 'this device']}
            detail={formatDevice(device, model.time)}
          >
            {device.current ? (
              <button type="button" onClick={() => chat.show('sign-out')}>
                Sign out
              </button>
            ) : (
              <Button
                label="Remove"
                of={device.name}
                look="danger"
                confirmText="It will stop working immediately, as will unused links that you created. If it was stolen, also remove whatever was added to this list since then."
                action={() => requests.post({ type: 'remove-device', device: device.name })}
              />
            )}
          </Entry>
        )}
      </List>
      <Group
        title="IRC clients and programs"
        hint="A password or token is shown only once, and is then listed as one of your devices."
      >
        <Form
          label="Create password"
          action={(value) => requests.invite({ type: 'add-password', name: value('name') })}
        >
          <Field label="IRC client" name="name" placeholder="Name" />
        </Form>
        <Form label="Create token" action={(value) => requests.invite({ type: 'add-token', name: value('name') })}>
          <Field label="Program" name="name" placeholder="Name" />
        </Form>
      </Group>
    </>
  );
}

export function SignOut() {
  const { chat } = useDialogContext();
  const device = useRows('devices', {}).rows?.find(({ current }) => current);
  const methods = useRows('sign-in-methods', {}).rows?.[0];
  const way = methods?.provider
    ? 'single sign-on'
    : methods?.passkey
      ? 'your passkey'
      : methods?.recoveryCode
        ? 'your recovery code'
        : 'a link from another of your devices or from an admin';
  const signOut = async () => {
    // On success the session ends, perhaps before the command is acknowledged.
    chat.onRevoked = () => {
      forgetUser();
      chat.ending = { type: 'error', code: 'signed-out', message: 'You have signed out.' };
    };
    const outcome = await chat.requests.post({ type: 'remove-device', device: device?.name ?? '' });
    if (outcome.type !== 'error' || outcome.code !== 'last-device') return outcome;
    chat.onRevoked = undefined;
    const advice = methods ? 'create a passkey or a recovery code' : 'link your account or add a device';
    return { ...outcome, message: `That would lock you out. First ${advice}, in Devices.` };
  };
  return (
    <Group hint="Your drafts in this browser will be deleted.">
      {device && (
        <Entry title={device.name} detail={methods && `To sign in again, you need ${way}.`}>
          <Button label="Sign out" look="danger" action={signOut} />
        </Entry>
      )}
    </Group>
  );
}

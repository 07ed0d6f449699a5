/** The dialog that lists the user's credentials: browsers, terminals, IRC passwords and API tokens. */

import { Button, Field, Form } from './controls';
import { formatDevice } from './format';
import { DialogLink, Entry, Group, List } from './layout';
import { useDialogContext, useRows } from './queries';

export function Devices() {
  const { requests, model } = useDialogContext().chat;
  const devices = useRows('devices', '', true);
  const isOnly = devices.rows?.length === 1;
  return (
    <>
      <Group
        hint={isOnly && 'You are signed in only in this browser. Add a second device so that you cannot be locked out.'}
      >
        <Entry title="Sign in on another device" detail="With a QR code or a link">
          <Button label="Add a device" look="primary" action={() => requests.invite({ type: 'invite' })} />
        </Entry>
        <DialogLink to="terminal" detail="With the code that synod chat shows" />
      </Group>
      <List title="Your devices" {...devices} empty="You have no devices." filter="Find a device">
        {(device) => (
          <Entry
            icon="device"
            title={device.name}
            tags={[device.current && 'this device']}
            detail={formatDevice(device, model.time)}
          >
            {!isOnly && (
              <Button
                label={device.current ? 'Sign out' : 'Remove'}
                of={device.name}
                look="danger"
                confirmText={`${device.current ? 'This browser' : 'The device'} will be signed out immediately, and needs a new link to sign in again. Unused links that you created will stop working.`}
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

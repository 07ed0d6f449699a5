/** The dialog that lists the user's credentials: browsers, terminals, IRC passwords and API tokens. */

import { Button, Field, Form } from './controls';
import { facts, formatLastUse, relative } from './format';
import { Entry, Group, List, Tile } from './layout';
import { useRows, useDialogContext } from './queries';

export function Devices() {
  const { requests, model } = useDialogContext().chat;
  const devices = useRows('devices', '', true);
  const isOnly = devices.rows?.length === 1;
  return (
    <>
      <Group
        hint={isOnly && 'Your key is in this browser only. Add a second device, so that you cannot be locked out.'}
      >
        <Entry title="Chat elsewhere" detail="With a QR code or a link">
          <Button label="Add a device" look="primary" action={() => requests.invite({ type: 'invite' })} />
        </Entry>
      </Group>
      <List title="Your devices" {...devices} empty="You have no devices." filter="Find a device">
        {(device) => (
          <Entry
            picture={<Tile icon="device" />}
            title={device.name}
            tags={[device.current && 'this one']}
            detail={facts(formatLastUse(device, model.time), `added ${relative(device.since, model.time)}`)}
          >
            {!isOnly && (
              <Button
                label={device.current ? 'Sign out' : 'Remove'}
                of={device.name}
                look="danger"
                confirmText={`${device.current ? 'This browser' : 'It'} is disconnected at once, and needs a new link to come back. Links that you have made stop working.`}
                action={() => requests.post({ type: 'remove-device', device: device.name })}
              />
            )}
          </Entry>
        )}
      </List>
      <Group title="IRC clients and programs" hint="Each is one more device of yours, and is shown only once.">
        <Form label="Make a password" action={(value) => requests.invite({ type: 'add-password', name: value('name') })}>
          <Field label="IRC client" name="name" placeholder="Its name" />
        </Form>
        <Form label="Make a token" action={(value) => requests.invite({ type: 'add-token', name: value('name') })}>
          <Field label="Program" name="name" placeholder="Its name" />
        </Form>
      </Group>
    </>
  );
}

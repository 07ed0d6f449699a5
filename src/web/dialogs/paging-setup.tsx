/** The dialog that leads an admin from nothing to an acknowledged test alert. */

import { DialogLink, Group } from './layout';

export function PagingSetup() {
  return (
    <Group>
      <DialogLink to="groups" />
      <DialogLink to="bots" />
      <DialogLink to="notifications" />
    </Group>
  );
}

/** The section of the Notifications dialog in which a person sets up the pagers that ring their silenced phone. */

import { chosenAddressWarning } from '../../chat/values/chosen-address';
import { PAGER_SERVICES } from '../../chat/values/pager-services';
import { formatPagerState, howToConfirm, NO_PAGER_SERVICE, type PagerRow } from '../../client/text/pagers';
import { Button, Field, Form } from './controls';
import { Entry, Group, Summary, Tile } from './layout';
import { useDialogContext, useRows } from './queries';
import { Copyable, QrCode } from './secret';

export function Pagers() {
  const { rows } = useRows('pagers', {});
  if (!rows) return null;
  return (
    <Group title="Pager" hint="Only a pager rings a silenced phone. It gets urgent messages and alerts, nothing else.">
      {rows.length === 0 && <p class="nothing">{NO_PAGER_SERVICE}</p>}
      {rows.map((pager) =>
        pager.status === 'none' ? (
          <Offer key={pager.service} {...pager} />
        ) : (
          <Pager
            key={pager.address}
            pager={pager}
            isInUse={rows.some((one) => one.service === pager.service && one.isConfirmed)}
          />
        ),
      )}
    </Group>
  );
}

function Offer({ service }: PagerRow) {
  const { requests } = useDialogContext().chat;
  const { title, addressName, canMakeUpAddress } = PAGER_SERVICES[service];
  return (
    <Form
      label="Set up"
      of={title}
      action={(value) => requests.post({ type: 'set-pager', service, address: value('address') })}
    >
      {canMakeUpAddress ? (
        <Summary title={title} detail={`Needs the ${title} app on your phone`} />
      ) : (
        <Field label={`${title}: your ${addressName}`} name="address" maxLength={64} required />
      )}
    </Form>
  );
}

/** @param isInUse whether the person has a confirmed pager of this service, which Remove would remove too */
function Pager({ pager, isInUse }: { pager: PagerRow; isInUse: boolean }) {
  const { requests } = useDialogContext().chat;
  const { service, status, isConfirmed, address = '', serverUrl, subscribeUrl, phoneSetting } = pager;
  const { title, addressName } = PAGER_SERVICES[service];
  const warning = address && chosenAddressWarning(service, address);
  const tile = isConfirmed ? <Tile icon="check" health="healthy" /> : <Tile icon="clock" />;
  return (
    <div>
      <div aria-live="polite">
        <Entry
          picture={status === 'failing' ? <Tile icon="alert" health="down" /> : tile}
          title={title}
          detail={formatPagerState(pager)}
        >
          {!isConfirmed && (
            <Button
              label="Send again"
              of={title}
              action={() => requests.post({ type: 'set-pager', service, address })}
            />
          )}
          <Button
            label="Remove"
            of={title}
            confirmText={isInUse && `Pages will no longer ring your phone through ${title}.`}
            action={() => requests.post({ type: 'remove-pager', service })}
          />
        </Entry>
      </div>
      <div class="pager-steps">
        {warning && <p>{warning}</p>}
        {!isConfirmed && <p>{howToConfirm(pager, subscribeUrl !== undefined)}</p>}
        {pager.awaitsCode && (
          <Form
            label="Confirm"
            of={title}
            look="primary"
            action={(value) => requests.post({ type: 'confirm-pager', code: value('code') })}
          >
            <Field label={`${title}: code from the test page`} name="code" autocomplete="one-time-code" required />
          </Form>
        )}
        {!isConfirmed && subscribeUrl && <QrCode text={subscribeUrl} />}
        {!isConfirmed && subscribeUrl && <a href={subscribeUrl}>Subscribe on this device</a>}
        {serverUrl && <Copyable name="Server" text={serverUrl} />}
        {address && <Copyable name={`Your ${addressName}`} text={address} />}
        <p>
          <b>To ring in silent mode:</b> {phoneSetting}{' '}
          {isConfirmed && 'To be sure, silence the phone and send yourself a test.'}
        </p>
      </div>
    </div>
  );
}

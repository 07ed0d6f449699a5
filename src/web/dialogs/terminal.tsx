/**
 * The dialog that signs in a terminal client by the code that it shows. The user must type the code: if it could come
 * from a link, one click on an attacker's link would give them access to the account.
 */

import { useState } from 'preact/hooks';
import { Button, Field, Form } from './controls';
import { Entry, Group } from './layout';
import { useDialogContext, useRows } from './queries';

const WARNING =
  'Use only a code that your own terminal shows right now. If somebody sent you the code, they would get full access to your account.';

export function Terminal() {
  const { chat } = useDialogContext();
  const [entered, setEntered] = useState('');
  const enter = async (typed: string) => {
    setEntered('');
    const outcome = await chat.requests.post({ type: 'expect-terminal', code: typed.replace(/[\s-]/g, '') });
    if (outcome.type !== 'error') setEntered(typed);
    return outcome;
  };
  return (
    <>
      <p class="hint">
        Run <code>synod chat {new URL('.', location.href).href}</code> to get a code.
      </p>
      <Group hint={!entered && WARNING}>
        <Form label="Continue" action={(value) => enter(value('code').toUpperCase())}>
          <Field label="Code from your terminal" name="code" required placeholder="XXXX-XXXX-XXXX" focusOnMount />
        </Form>
      </Group>
      {entered && <Approval code={entered} />}
    </>
  );
}

function Approval({ code }: { code: string }) {
  const { chat } = useDialogContext();
  const [terminal] = useRows('terminal', {}).rows ?? [];
  if (!terminal)
    return (
      <p class="hint" role="status">
        Looking for the terminal that shows {code}. If it does not appear in a few seconds, check the code.
      </p>
    );
  const answer = async (hash: string, done: string) => {
    const outcome = await chat.requests.post({ type: 'invite', code: hash });
    if (outcome.type === 'error') return outcome;
    chat.toasts.add(done);
    chat.show(undefined);
  };
  return (
    <Group>
      <Entry icon="device" title={terminal.device} detail={`Wants to sign in as ${chat.model.nick}`}>
        <p class="refusal" role="alert">
          {WARNING}
        </p>
      </Entry>
      <div class="entry">
        <Button label="Decline" action={() => answer('', 'Declined.')} />
        <Button
          label="Approve"
          look="primary"
          action={() => answer(terminal.hash, 'Approved. Go back to your terminal.')}
        />
      </div>
    </Group>
  );
}

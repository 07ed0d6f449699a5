/** Buttons, forms and switches that run an action. Each asks for confirmation if it is irreversible, and shows errors inline. */

import type { ComponentChildren, ComponentProps, RenderableProps } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { needsConfirmation } from '../../chat/commands';
import type { AckEvent, ErrorEvent, InvitedEvent } from '../../client/session/events';
import { useFocusOnMount } from '../view/filter';
import { formatRefusalMessage } from './format';
import { Summary } from './layout';
import { useDialogContext } from './queries';

export type Outcome = AckEvent | InvitedEvent | ErrorEvent | undefined;
/** The action of a control. `confirmed`: the user has confirmed a prompt. `reason`: the reason that they entered there. */
type ControlAction = (how: { readonly confirmed: boolean; readonly reason: string }) => Promise<Outcome>;

interface ConfirmationPrompt {
  /** The text of the confirmation prompt, which describes the consequences. */
  readonly text: string;
  /** Whether the prompt has a field for a reason. */
  readonly hasReason?: boolean | undefined;
}

/** A prompt that is shown. `onAnswer` gets the entered reason, or undefined if the user cancels. */
type OpenPrompt = ConfirmationPrompt & { onAnswer(reason?: string): void };

/** Runs a control's action. Render the returned `note` to show errors and prompts. @param verb the confirm button's label */
function useAction(verb: string, details?: ComponentChildren) {
  const { chat, onActionDone } = useDialogContext();
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState('');
  const [confirmation, setConfirmation] = useState<OpenPrompt>();

  /** Shows the confirmation prompt. @returns the reason entered, possibly ''; undefined if the user cancelled */
  async function confirm(confirmation: ConfirmationPrompt): Promise<string | undefined> {
    const opener = document.activeElement as HTMLElement | null;
    const reason = await new Promise<string | undefined>((onAnswer) => setConfirmation({ ...confirmation, onAnswer }));
    setConfirmation(undefined);
    opener?.focus();
    return reason;
  }

  /** Runs the action, after confirmation if `prompt` is set. A second call cancels an open prompt. @returns whether it succeeded */
  async function run(action: ControlAction, prompt?: ConfirmationPrompt): Promise<boolean> {
    setRefusal('');
    if (confirmation) {
      confirmation.onAnswer(undefined);
      return false;
    }
    const reason = prompt ? await confirm(prompt) : '';
    if (reason === undefined) return false;
    setBusy(true);
    const outcome = await action({ confirmed: prompt !== undefined, reason });
    setBusy(false);
    if (outcome?.type !== 'error') onActionDone(outcome?.type === 'invited' ? outcome : undefined);
    else if (needsConfirmation(outcome.code)) return run(action, { text: formatRefusalMessage(outcome.message) });
    else setRefusal(formatRefusalMessage(outcome.message));
    return outcome?.type !== 'error';
  }

  const note = (
    <>
      {confirmation && (
        <Confirmation verb={verb} {...confirmation}>
          {details}
        </Confirmation>
      )}
      {refusal && (
        <p class="refusal" role="alert">
          {refusal}
        </p>
      )}
      {isBusy && chat.model.connection.state !== 'online' && (
        <p class="remark" role="status">
          You are offline. This will be done when you reconnect.
        </p>
      )}
    </>
  );
  return { run, isBusy, note };
}

function Confirmation({ text, hasReason, verb, onAnswer, children }: RenderableProps<OpenPrompt & { verb: string }>) {
  const [id, box] = [useId(), useRef<HTMLDivElement>(null)];
  useLayoutEffect(() => {
    box.current?.querySelector<HTMLElement>(':scope > label input, :scope > button')?.focus();
    box.current?.scrollIntoView({ block: 'nearest' });
  }, []);
  const agree = () => onAnswer(box.current?.querySelector('input')?.value ?? '');
  const onKeyDown = (event: KeyboardEvent) => {
    const isAgreed = event.key === 'Enter' && event.target instanceof HTMLInputElement;
    if (!isAgreed && event.key !== 'Escape') return;
    // Enter and Esc apply to this prompt only, and must not submit the form or close the dialog around it.
    event.preventDefault();
    event.stopPropagation();
    if (isAgreed) agree();
    else onAnswer();
  };
  return (
    <div class="confirmation" role="alertdialog" aria-labelledby={id} ref={box} onKeyDown={onKeyDown}>
      <p id={id}>{text}</p>
      {children}
      {hasReason && <Field label="Reason (optional)" name="reason" autocapitalize="sentences" />}
      <button type="button" onClick={() => onAnswer()}>
        Cancel
      </button>
      <button type="button" class="primary danger" onClick={agree}>
        {verb}
      </button>
    </div>
  );
}

interface ButtonProps {
  readonly label: string;
  /** The name of what the button acts on. Screen readers append it to the label, to tell identical buttons apart. */
  readonly of?: string;
  readonly action: ControlAction;
  /** The text of a confirmation prompt, for irreversible actions. */
  readonly confirmText?: string | false | undefined;
  readonly hasReason?: boolean;
  /** Extra content for the confirmation prompt. */
  readonly details?: ComponentChildren;
  readonly look?: 'primary' | 'danger' | 'plain' | undefined;
}

export function Button({ label, of, action, confirmText, hasReason, details, look }: ButtonProps) {
  const { run, isBusy, note } = useAction(label, details);
  return (
    <>
      <button
        type="button"
        class={look}
        aria-label={of && `${label}: ${of}`}
        aria-disabled={isBusy}
        onClick={() => isBusy || run(action, confirmText ? { text: confirmText, hasReason } : undefined)}
      >
        {label}
      </button>
      {note}
    </>
  );
}

interface FormProps {
  /** The label of the submit button. */
  readonly label: string;
  readonly of?: string;
  /** The action on submit. @param value returns the trimmed value of the field with that name */
  action(value: (name: string) => string, confirmed: boolean): Promise<Outcome>;
  /** The message shown after a successful submit. */
  readonly done?: string;
  readonly look?: 'primary';
  readonly children: ComponentChildren;
}

export function Form({ label, of, action, done, look, children }: FormProps) {
  const { run, isBusy, note } = useAction(label);
  const [isDone, setDone] = useState(false);
  const onSubmit = async (event: Event) => {
    event.preventDefault();
    if (isBusy) return;
    const form = event.target as HTMLFormElement;
    const data = new FormData(form);
    const isGood = await run(({ confirmed }) => action((name) => String(data.get(name) ?? '').trim(), confirmed));
    setDone(isGood);
    if (isGood) form.reset();
  };
  return (
    <form class="entry" onSubmit={onSubmit} onInput={() => setDone(false)}>
      {children}
      <button type="submit" class={look} aria-label={of && `${label}: ${of}`} aria-disabled={isBusy}>
        {label}
      </button>
      {note}
      {done && (
        <p class="remark good" role="status">
          {isDone && done}
        </p>
      )}
    </form>
  );
}

export function Field({
  label,
  focusOnMount,
  ...input
}: { label: string; focusOnMount?: boolean } & ComponentProps<'input'>) {
  return (
    <label class="field">
      <span>{label}</span>
      <input autocapitalize="none" autocomplete="off" dir="auto" {...input} ref={useFocusOnMount(focusOnMount)} />
    </label>
  );
}

/** Optimistic update of a setting: shows the chosen value at once, and rolls it back if the change is refused. */
export function useSetting<Value>(value: Value, set: (value: Value) => Promise<Outcome>, verb = '') {
  const { run, note } = useAction(verb);
  const [wanted, setWanted] = useState<Value>();
  useEffect(() => setWanted(undefined), [value]);
  const choose = async (chosen: Value, confirmText?: string) => {
    setWanted(chosen);
    if (!(await run(() => set(chosen), confirmText ? { text: confirmText } : undefined))) setWanted(undefined);
  };
  return { shown: wanted ?? value, choose, note };
}

interface SwitchProps {
  readonly title: string;
  readonly detail?: string;
  readonly value: boolean;
  /** The confirmation prompts for turning the switch on and off. */
  readonly confirmOn?: string;
  readonly confirmOff?: string | undefined;
  set(value: boolean): Promise<Outcome>;
}

export function Switch({ title, detail, value, confirmOn, confirmOff, set }: SwitchProps) {
  const { shown, choose, note } = useSetting(value, set, value ? 'Turn off' : 'Turn on');
  const toggle = () => choose(!shown, shown ? confirmOff : confirmOn);
  return (
    <div class="entry">
      <label class="setting">
        <Summary title={title} detail={detail} />
        <input type="checkbox" role="switch" checked={shown} aria-checked={shown} onChange={toggle} />
      </label>
      {note}
    </div>
  );
}

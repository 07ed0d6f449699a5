/** Buttons, forms and switches that run an action. Each asks for confirmation if it is irreversible, and shows errors inline. */

import type { ComponentChildren, ComponentProps, RenderableProps } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { needsConfirmation } from '../../chat/api/commands';
import type { AckEvent, ErrorEvent, InvitedEvent } from '../../client/session/events';
import { useFocusOnMount } from '../view/filter';
import { formatRefusalMessage } from './format';
import { Entry, Summary } from './layout';
import { useDialogContext } from './queries';

export type Outcome = AckEvent | InvitedEvent | ErrorEvent | undefined;
/** The action of a control. `confirmed`: the user has confirmed a prompt. `reason`: the reason that they entered there. */
type ControlAction = (how: { readonly confirmed: boolean; readonly reason: string }) => Promise<Outcome>;

interface Prompt {
  /** Describes the consequences of the action. */
  readonly text: string;
  /**
   * Called when the user confirms or cancels the prompt.
   * @param reason what the user entered, possibly ''; undefined if they cancel
   */
  onAnswer(reason?: string): void;
}

/**
 * Runs a control's action. Render the returned `note` to show errors and prompts.
 * @param verb the confirm button's label
 */
function useAction(verb: string, details?: ComponentChildren) {
  const { chat, onActionDone } = useDialogContext();
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState('');
  const [confirmation, setConfirmation] = useState<Prompt>();

  /** Shows the confirmation prompt. @returns the reason entered, possibly ''; undefined if the user cancelled */
  async function confirm(text: string): Promise<string | undefined> {
    const opener = document.activeElement as HTMLElement | null;
    const reason = await new Promise<string | undefined>((onAnswer) => setConfirmation({ text, onAnswer }));
    setConfirmation(undefined);
    opener?.focus();
    return reason;
  }

  /** Runs the action, after confirmation if `prompt` is set. A second call cancels an open prompt. @returns whether it succeeded */
  async function run(action: ControlAction, prompt?: string | false): Promise<boolean> {
    setRefusal('');
    if (confirmation) {
      confirmation.onAnswer(undefined);
      return false;
    }
    const reason = prompt ? await confirm(prompt) : '';
    if (reason === undefined) return false;
    setBusy(true);
    const outcome = await action({ confirmed: Boolean(prompt), reason });
    setBusy(false);
    if (outcome?.type !== 'error') onActionDone(outcome?.type === 'invited' ? outcome : undefined);
    else if (needsConfirmation(outcome.code)) return run(action, formatRefusalMessage(outcome.message));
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

function Confirmation({ text, verb, onAnswer, children }: RenderableProps<Prompt & { verb: string }>) {
  const id = useId();
  const box = useRef<HTMLDivElement>(null);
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
  /** Whether the prompt has a field for a reason. */
  readonly hasReason?: boolean;
  /** Extra content for the confirmation prompt. */
  readonly details?: ComponentChildren;
  readonly look?: 'primary' | 'danger' | 'plain' | undefined;
}

export function Button({ label, of, action, confirmText, hasReason, details, look }: ButtonProps) {
  const reason = hasReason && (
    <Field label="Reason (optional; they and their colleagues can see it)" name="reason" autocapitalize="sentences" />
  );
  const { run, isBusy, note } = useAction(label, [details, reason]);
  return (
    <>
      <button
        type="button"
        class={look}
        aria-label={of && `${label}: ${of}`}
        aria-disabled={isBusy}
        onClick={() => isBusy || run(action, confirmText)}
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
  /**
   * The action on submit.
   * @param value returns the trimmed value of the field with that name
   */
  action(value: (name: string) => string, confirmed: boolean): Promise<Outcome>;
  /** The message shown after a successful submit. */
  readonly done?: string;
  /** The label of the button that confirms, if the servers ask for that. */
  readonly verb?: string;
  readonly look?: 'primary';
  /** Called with the values of the fields whenever the user changes one. */
  onChange?(value: (name: string) => string): void;
  readonly children: ComponentChildren;
}

export function Form({ label, of, action, done, verb = label, look, onChange, children }: FormProps) {
  const { run, isBusy, note } = useAction(verb);
  const [isDone, setDone] = useState(false);
  const onSubmit = async (event: Event) => {
    event.preventDefault();
    if (isBusy) return;
    const form = event.target as HTMLFormElement;
    const values = valuesOf(form);
    const isGood = await run(({ confirmed }) => action(values, confirmed));
    setDone(isGood);
    if (isGood) form.reset();
  };
  const onInput = ({ currentTarget }: Event) => {
    setDone(false);
    onChange?.(valuesOf(currentTarget as HTMLFormElement));
  };
  return (
    <form class="entry" onSubmit={onSubmit} onInput={onInput}>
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

function valuesOf(form: HTMLFormElement): (name: string) => string {
  const data = new FormData(form);
  return (name) => String(data.get(name) ?? '').trim();
}

/** A form that edits a setting. */
export function SaveForm(props: Pick<FormProps, 'of' | 'verb' | 'action' | 'children'>) {
  return <Form label="Save" done="Saved." {...props} />;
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

interface SwitchProps {
  readonly title: string;
  readonly detail?: string;
  readonly value: boolean;
  /** The confirmation prompt for turning the switch off. */
  readonly confirmOff?: string | undefined;
  set(value: boolean): Promise<Outcome>;
}

/** Shows the chosen value at once, and rolls it back if the change is refused. */
function useSetting<Value>(verb: string, value: Value, set: (value: Value) => Promise<Outcome>) {
  const { run, note } = useAction(verb);
  const [wanted, setWanted] = useState<Value>();
  useEffect(() => setWanted(undefined), [value]);
  const choose = async (next: Value, prompt?: string) => {
    setWanted(next);
    if (!(await run(() => set(next), prompt))) setWanted(undefined);
  };
  return { shown: wanted ?? value, choose, note };
}

export function Switch({ title, detail, value, confirmOff, set }: SwitchProps) {
  const { shown, choose, note } = useSetting(value ? 'Turn off' : 'Turn on', value, set);
  const toggle = () => choose(!shown, shown ? confirmOff : undefined);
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

interface SelectProps<Value extends string> extends Pick<SwitchProps, 'title' | 'detail'> {
  readonly value: Value;
  /** The label of each value. */
  readonly options: Readonly<Record<Value, string>>;
  /** The confirmation prompt for changing to each value. */
  readonly prompts?: Readonly<Record<Value, string>>;
  set(value: Value): Promise<Outcome>;
}

/** Like `Switch`, for one of several values. */
export function Select<Value extends string>({ title, detail, value, options, prompts, set }: SelectProps<Value>) {
  const { shown, choose, note } = useSetting('Change', value, set);
  const onInput = (event: Event) => {
    const next = (event.target as HTMLSelectElement).value as Value;
    void choose(next, prompts?.[next]);
  };
  return (
    <Entry title={title} detail={detail}>
      <select aria-label={title} value={shown} onInput={onInput}>
        {Object.entries<string>(options).map(([key, label]) => (
          <option key={key} value={key}>
            {label}
          </option>
        ))}
      </select>
      {note}
    </Entry>
  );
}

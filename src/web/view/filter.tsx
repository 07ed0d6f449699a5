import type { ComponentProps } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { isTouch } from '../core/screen';

/** Returns a ref that focuses the input on mount if `focusOnMount`, except on touch screens, where that would open the keyboard. */
export function useFocusOnMount(focusOnMount = false) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (focusOnMount && !isTouch()) input.current?.focus();
  }, []);
  return input;
}

interface FilterProps extends Pick<ComponentProps<'input'>, 'value' | 'placeholder' | 'onKeyDown'> {
  readonly label: string;
  readonly focusOnMount?: boolean;
  onInput(text: string): void;
}

/** A search field above a list. */
export function Filter({ label, focusOnMount, onInput, ...input }: FilterProps) {
  return (
    <input
      ref={useFocusOnMount(focusOnMount)}
      type="search"
      aria-label={label}
      placeholder={label}
      autocapitalize="none"
      autofocus={focusOnMount && !isTouch()}
      onInput={({ currentTarget }) => onInput(currentTarget.value)}
      {...input}
    />
  );
}

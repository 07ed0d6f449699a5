import type { ComponentProps } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { isTouch } from '../screen';

/** Returns a ref that focuses the input on mount if `isFirst`, except on touch screens, where that would open the keyboard. */
export function useFirstFocus(isFirst = false) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (isFirst && !isTouch()) input.current?.focus();
  }, []);
  return input;
}

interface FilterProps extends Pick<ComponentProps<'input'>, 'value' | 'placeholder' | 'onKeyDown'> {
  readonly label: string;
  readonly isFirst?: boolean;
  onInput(text: string): void;
}

/** A search field above a list. */
export function Filter({ label, isFirst, onInput, ...input }: FilterProps) {
  return (
    <input
      ref={useFirstFocus(isFirst)}
      type="search"
      aria-label={label}
      placeholder={label}
      autocapitalize="none"
      autofocus={isFirst && !isTouch()}
      onInput={({ currentTarget }) => onInput(currentTarget.value)}
      {...input}
    />
  );
}

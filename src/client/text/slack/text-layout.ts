/** Helpers that lay out the parts of a webhook payload as plain text. */
import { NO_KEYWORDS } from '../../../chat/values/mentions';
import { stringOf } from './json';

/** Joins the parts with line breaks, skipping blank ones. */
export function lines(...parts: readonly (string | readonly string[])[]): string {
  // An import calls this for every message, and `concat` is faster than `flat`.
  return ([] as string[])
    .concat(...parts)
    .filter((part) => part.trim() !== '')
    .join('\n');
}

export function link(label: string, to: unknown): string {
  const address = stringOf(to);
  if (address === '' || address === `mailto:${label}` || address === `tel:${label}`) return label;
  const shown = label.replace(NO_KEYWORDS, '');
  return shown === '' || address === shown || address.endsWith(`//${shown}`) ? address : `${label} (${address})`;
}

export function labelled(kind: 'file' | 'image', label: string, address: unknown): string {
  return `[${kind}${label && `: ${label}`}] ${stringOf(address)}`.trimEnd();
}

/** Formats `name: value`, or only one of them if the other is empty. */
export function named(name: string, value: string): string {
  return [name, value].filter(Boolean).join(': ');
}

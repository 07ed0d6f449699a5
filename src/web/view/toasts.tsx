import type { Chat } from '../chat';
import { Icon, IconButton } from './icon';
import { withLinks } from './markdown';

/** The toasts. An open modal dialog renders them inside itself, because nothing outside it can be clicked or is announced. */
export function ToastList({ chat: { toasts } }: { chat: Chat }) {
  return (
    <div class="toasts" aria-live="polite">
      {toasts.shown.map(({ id, text, isError }) => (
        <div key={id} class={isError ? 'toast error' : 'toast'}>
          {isError && <Icon name="alert" label="Error" />}
          <p>{withLinks(text)}</p>
          <IconButton icon="close" label="Dismiss" tabIndex={-1} onClick={() => toasts.remove(id)} />
        </div>
      ))}
    </div>
  );
}

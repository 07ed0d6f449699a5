/**
 * The banner that warns a member of a group, such as `@oncall`, that urgent messages cannot notify them in this
 * browser. Once dismissed, it appears again only when they are added to another group.
 */

import { queryOf } from '../../chat/api/queries';
import { sanitizeLine } from '../../client/text/sanitize';
import type { Chat } from '../core/chat';
import { pushState } from '../core/push';
import { load, save } from '../core/storage';
import { canNotify, turnOn } from './bell';
import { useSubscription } from './use-subscription';

/** The storage key under which the IDs of the groups are saved for which the user has dismissed the banner. */
const DISMISSED = 'groups offered';

export function GroupOffer({ chat }: { chat: Chat }) {
  const isOn = canNotify(chat.model);
  const isReachable = isOn && pushState !== 'failed';
  const answer = useSubscription(chat, isReachable ? undefined : queryOf('groups'));
  const groups = answer?.what === 'groups' ? answer.rows : [];
  const own = groups.filter(({ members }) => members.some(({ person }) => person === chat.model.person));
  if (own.every(({ id }) => load<number[]>(DISMISSED)?.includes(id))) return null;
  const dismiss = () => {
    save(
      DISMISSED,
      own.map(({ id }) => id),
    );
    chat.redraw();
  };
  return (
    <div class="banner offer on-call">
      <p aria-live="polite">
        You are in <b>{sanitizeLine(own.map(({ name }) => `@${name}`).join(', '))}</b>, but urgent messages{' '}
        {isOn ? 'reach this device only while the chat is open.' : 'cannot wake you on this device.'}
      </p>
      <button type="button" class="primary" onClick={() => (isOn ? chat.show('notifications') : turnOn(chat))}>
        {isOn ? 'Check notifications' : 'Turn on notifications'}
      </button>
      <button type="button" onClick={() => chat.show('notifications')}>
        Add a pager
      </button>
      <button type="button" onClick={dismiss}>
        Not here
      </button>
    </div>
  );
}

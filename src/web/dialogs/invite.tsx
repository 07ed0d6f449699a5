/** The dialog for creating an invitation link, and for listing the unused ones. */

import { useState } from 'preact/hooks';
import type { ArgsOf } from '../../chat/api/queries';
import { errorEvent } from '../../client/session/events';
import { endOfDay } from '../../client/text/dates';
import { answerLines } from '../../client/text/events';
import { findRoom } from '../../ui/rooms';
import { sentence } from '../core/notice-text';
import { useSubscription } from '../view/use-subscription';
import { DeliveryEntry, useChannels } from './channels';
import { Button, Field, Form, type Outcome } from './controls';
import { facts, formatRefusalMessage, relative } from './format';
import { LastDayField } from './guests';
import { DialogLink, Entry, Group, List, normalizeName, Placeholder, Summary } from './layout';
import { useDialogContext, useNames, useRows } from './queries';
import { RoomField } from './room-field';

const SHOWN_MAILS = 5;

export function Invite() {
  const { chat, me } = useDialogContext();
  const { requests, model } = chat;
  const invitations = useRows('invitations', {});
  const [asGuest, setAsGuest] = useState(false);
  const [entered, setEntered] = useState<ArgsOf<'invitation-effect'>>({});
  const [isMailed, setMailed] = useState(false);
  const named = useNames();
  const channels = useChannels();
  if (!me) return <Placeholder />;
  const invite = async (nick: string, room: string, until = 0) => {
    if (asGuest) return requests.invite({ type: 'invite-guest', nick, room, until });
    const invited = await requests.invite({ type: 'invite-person', nick }, room || undefined);
    if (invited.type === 'error' || !findRoom(model, room)?.isPrivate) return invited;
    // A private room needs its own invitation. If that fails, still show the link, which is valid for joining the chat.
    const letIn = await requests.post({ type: 'invite-to-room', room, nick });
    if (letIn.type === 'error')
      chat.toasts.add(`${nick} cannot join #${room} yet. ${formatRefusalMessage(letIn.message)}`, true);
    return invited;
  };
  const inviteByName = async (name: string, room: string, email: string, until?: number): Promise<Outcome> => {
    const advice = channels?.hasMail ? 'The address goes in its own field' : 'You send them the link yourself';
    if (/.@/.test(name)) return errorEvent('bad-nick', `Enter their name, not an e-mail address. ${advice}`);
    const who = usernameOf(name);
    const invited = await invite(who, room, until);
    if (invited.type !== 'error' && name.includes(' ')) await requests.post({ type: 'set-profile', who, name });
    if (invited.type === 'error' || email === '') return invited;
    setMailed(false);
    const mailed = await requests.post({ type: 'invite-by-mail', nick: who, email, firstRoom: room });
    if (mailed.type !== 'error') return mailed;
    chat.toasts.add(`Send them the link yourself. ${formatRefusalMessage(mailed.message)}`, true);
    return invited;
  };
  return (
    <>
      <Group
        hint={
          asGuest
            ? 'You get a link to send them. The room must be one that you are in.'
            : 'You get a link and a QR code. They only need a browser, and can change their username later.'
        }
      >
        <Form
          label={isMailed ? 'Send invitation' : 'Create link'}
          look="primary"
          onChange={(value) => {
            setEntered({ nick: usernameOf(value('nick')), rooms: [value('room')] });
            setMailed(value('email') !== '');
          }}
          action={(value) => inviteByName(value('nick'), value('room'), value('email'), endOfDay(value('until')))}
        >
          <div class="group" role="radiogroup" aria-label="Their role">
            <label class="entry setting">
              <Summary title="Member" detail="A colleague, who can read all public rooms" />
              <input type="radio" name="role" checked={!asGuest} onInput={() => setAsGuest(false)} />
            </label>
            <label class="entry setting">
              <Summary title="Guest" detail="A customer or partner, who sees only the room that you choose" />
              <input type="radio" name="role" checked={asGuest} onInput={() => setAsGuest(true)} />
            </label>
          </div>
          <Field label="Their username or full name" name="nick" required placeholder="Maria Lopez" focusOnMount />
          {channels?.hasMail && <Field label="Mail the link to (optional)" name="email" type="email" />}
          <RoomField label={asGuest ? 'Their room' : 'Their first room'} required={asGuest} forGuest={asGuest} />
          {asGuest && <LastDayField />}
          <LinkEffect {...entered} guest={asGuest} />
        </Form>
        {channels?.invitations.slice(0, SHOWN_MAILS).map((one, at) => (
          <DeliveryEntry key={at} {...one} accepted="The invitation was sent" />
        ))}
      </Group>
      {me.admin && (
        <Group>
          <DialogLink to="join-links" detail="Invite the whole team with one link" />
        </Group>
      )}
      <List title="Pending invitations" {...invitations} empty="No pending invitations." filter="Find an invitation">
        {({ name: nick, person, by, until }) => (
          <Entry
            person={person}
            title={nick}
            detail={facts(
              `Expires ${relative(until, model.time)}`,
              by !== model.nick && by && `created by ${named(by)}`,
            )}
          >
            <Button
              label="Revoke"
              of={nick}
              look="danger"
              confirmText={`The link for ${named(nick)} will stop working.`}
              action={() => requests.post({ type: 'uninvite', nick: person })}
            />
          </Entry>
        )}
      </List>
    </>
  );
}

/**
 * Derives a username from what the inviter typed. Input with spaces is taken for a full name, and is made lower case.
 */
function usernameOf(name: string): string {
  return name.includes(' ') ? normalizeName(name.replace(/[,'’]/g, '')).toLowerCase() : normalizeName(name);
}

/** Tells the user what access an invitation link would grant, before they create it. */
export function LinkEffect(args: ArgsOf<'invitation-effect'>) {
  const answer = useSubscription(useDialogContext().chat, { what: 'invitation-effect', args });
  return (
    <p class="remark" aria-live="polite">
      {args.guest && args.rooms?.[0] && `They will see only #${args.rooms.join(', #')}, with its whole history. `}
      {answer && sentence(answerLines(answer).join())}
    </p>
  );
}

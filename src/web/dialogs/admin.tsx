/** The admin page. It shows the chat's health and permissions, and leads to everything else that admins manage. */

import { MAX_INVITATIONS } from '../../chat/values/limits';
import { ChannelsForAdmins } from './channels';
import { useHealth } from './cluster';
import { Select } from './controls';
import { CoverageForAdmins } from './coverage';
import { DialogLink, Group, Placeholder } from './layout';
import { Waiting } from './people';
import { useDialogContext, useRows } from './queries';
import { RetentionForm, useChatRetention } from './room';

export function Admin() {
  const { requests } = useDialogContext().chat;
  const { rows: [permissions] = [], refusal } = useRows('permissions', {});
  const { summary } = useHealth();
  const retentionMs = useChatRetention() ?? 0;
  if (!permissions) return <Placeholder refusal={refusal} />;
  return (
    <>
      <Waiting />
      <Group title="Servers and backups">{summary ? <DialogLink to="servers" {...summary} /> : <Placeholder />}</Group>
      <ChannelsForAdmins />
      <Group title="Paging">
        <DialogLink to="paging-setup" detail="A schedule, a webhook that pages it, and a test alert" />
      </Group>
      <CoverageForAdmins />
      <Group title="People">
        <DialogLink to="accounts" detail="Remove somebody, change a role, or help with signing in" />
        <DialogLink to="invite" detail="A colleague, or a customer as a guest of one room" />
        <DialogLink to="join-links" detail="Invite the whole team with one link" />
        <DialogLink to="groups" detail="Names such as @oncall, which urgent messages can page" />
      </Group>
      <Group title="Permissions">
        <Select
          title="Who can invite people"
          detail={`A member can invite up to ${MAX_INVITATIONS}. Choose members under Manage people`}
          value={permissions.invite}
          options={{ admins: 'Only admins', chosen: 'Admins and chosen members', members: 'All members' }}
          set={(invite) => requests.post({ type: 'set-permissions', invite })}
        />
        <Select
          title="Who can delete history"
          detail="By deleting a room, or limiting how long it keeps messages"
          value={permissions.deleteHistory}
          options={{ admins: 'Only admins', moderators: 'Admins and room moderators' }}
          set={(deleteHistory) => requests.post({ type: 'set-permissions', deleteHistory })}
        />
      </Group>
      <RetentionForm hint="Older messages and files are deleted, also in direct messages." ageMs={retentionMs} />
      <Group title="This chat">
        <DialogLink to="bots" detail="All programs that post here, and their owners" />
        <DialogLink to="audit" detail="What admins did, and who invited whom" />
        <DialogLink to="branding" detail="For the tab, the installed app and notifications" />
      </Group>
    </>
  );
}

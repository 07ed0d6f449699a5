/** The user groups of a Slack export. Slack's own exports do not list them, so most are known only from their mentions. Pure. */

import * as z from 'zod';
import { type RecordOf, shown } from '../../export/records';
import type { ImportOptions } from '../build/new-chat';
import { maybeText } from './authors';

/** An item of `usergroups.json`, as `usergroups.list` returns it with `include_users`. */
export const SlackGroup = z.object({
  id: z.string(),
  handle: maybeText,
  users: z.array(z.string()).nullish(),
  date_delete: z.number().nullish(),
});

/** Captures the ID of a mentioned group, and its handle if the mention has one. */
const MENTION = /<!subteam\^(\w+)(?:\|@?([^<>]{1,80}))?>/g;

export class SlackGroups {
  /** The handle of each group that is listed or mentioned, by its ID. */
  readonly handles = new Map<string, string | undefined>();
  private readonly listed: ReadonlyMap<string, z.infer<typeof SlackGroup>>;

  constructor(listed: Iterable<z.infer<typeof SlackGroup>>) {
    this.listed = new Map(Array.from(listed, (group) => [group.id, group]));
    for (const { id, handle } of this.listed.values()) this.handles.set(id, handle);
  }

  /**
   * Collects the handles (@names) of the groups that a text mentions. They are needed for other mentions, which give
   * only the group's ID.
   */
  learnFrom(text = ''): void {
    for (const [, id = '', handle] of text.matchAll(MENTION)) this.handles.set(id, this.handles.get(id) ?? handle);
  }

  /**
   * Yields a record for each group whose members are known, and reports the other groups as skipped.
   * @param isUser returns whether the export lists the user with this ID
   */
  *records(isUser: (id: string) => boolean, { report, tell }: ImportOptions): Iterable<RecordOf<'group'>> {
    for (const [id, handle = id] of this.handles) {
      const { users, date_delete } = this.listed.get(id) ?? {};
      if (date_delete) report.skipped('groups', 'disabled', shown(handle));
      else if (users) {
        report.imported('groups');
        report.lost(shown(handle), { 'an unlisted user in a group': users.filter((one) => !isUser(one)).length });
        yield { type: 'group', name: id, members: users.filter(isUser) };
      } else {
        report.skipped('groups', 'no usergroups.json lists its members', shown(handle));
        tell(`the group ${shown(handle)} is not created, as the export does not list its members`);
      }
    }
  }
}

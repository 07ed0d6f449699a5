/**
 * Reads a Slack export: lists of users and channels, and a folder for each channel with a file for each day. The first pass
 * finds the names of authors and the files to download. The second pass converts the messages.
 */

import path from 'node:path';
import * as z from 'zod';
import { MAX_PICTURE_BYTES, refusePicture } from '../../../chat/features/files/pictures';
import { typeOf } from '../../../chat/values/attachments';
import { MAX_IN_CONVERSATION } from '../../../chat/values/limits';
import { plainMessage, type Workspace } from '../../../client/text/slack/slack-message';
import { addTo, pushTo } from '../../../lib/multimap';
import { badInput, type ChatRecord, clean, type RecordOf, shown } from '../../export/records';
import type { Origin } from '../build/catalogue';
import type { ImportOptions, NewChat } from '../build/new-chat';
import type { ImportReport } from '../build/report';
import { type ArchiveFile, MAX_ENTRY_BYTES } from '../read/archive';
import { parseList } from '../read/json-list';
import { Authors, flag, maybeText, User } from './authors';
import { SlackFiles } from './files';
import { SlackGroup, SlackGroups } from './groups';
import { ChannelHistory, filesOf, Pin, refuseMessage, SlackMessage } from './history';
import { SlackLinks } from './links';
import { peopleOf } from './people';

/** Captures the top folder of an export from the path of its list of users. */
const USERS_FILE = /^((?:[^/]+\/)*)(?:org_)?users\.json$/;
/**
 * Matches the path of a file with one day's messages, and captures the channel's folder. It excludes `__uploads`,
 * because an uploaded file may also be named like a date.
 */
const DAY_FILE = /^(?!__uploads\/\w+\/)(.+)\/\d{4}-\d\d-\d\d\.json$/;
/** Captures a workspace's folder in the export of a Slack Enterprise Grid, where each workspace has its own lists of users and channels. */
const WORKSPACE_FILE = /^(teams\/[^/]+\/)channels\.json$/;
/** Matches the files that macOS adds to folders and archives. */
const MACOS_FILE = /(?:^|\/)(?:__MACOSX\/|\._|\.DS_Store$)/;
/** The lists of public channels, private channels, group DMs and one-to-one DMs. Most exports have only the first. */
const LISTS = ['channels', 'groups', 'mpims', 'dms'] as const;

const note = z.object({ value: maybeText }).nullish();
const Channel = z.object({
  id: z.string(),
  name: maybeText,
  creator: maybeText,
  members: z.array(z.string()).nullish(),
  is_private: flag,
  is_group: flag,
  is_mpim: flag,
  is_im: flag,
  is_archived: flag,
  is_general: flag,
  topic: note,
  purpose: note,
  pins: z.array(Pin).nullish(),
  properties: z.looseObject({}).nullish().catch(undefined),
});
type Channel = z.infer<typeof Channel> & { readonly isOpen: boolean; readonly isDirect: boolean };

/** Converts a Slack export to records, which refer to people, rooms and files by their Slack IDs. */
export class SlackExport {
  readonly origin: Origin;
  readonly files: SlackFiles;
  readonly links = new SlackLinks();
  private readonly users = new Map<string, User>();
  private readonly people: Map<string, RecordOf<'person'>>;
  private readonly authors: Authors;
  private readonly groups: SlackGroups;
  private readonly channels = new Map<string, Channel>();
  private readonly days = new Map<Channel, ArchiveFile[]>();
  /** The IDs of the channels whose messages may be in each folder. */
  private readonly folders = new Map<string | undefined, Set<string>>();
  private readonly workspaces: readonly string[];
  private messages = 0;

  /** Makes the first pass. @throws ExitError */
  constructor(
    private readonly input: string,
    archive: readonly ArchiveFile[],
    private readonly options: ImportOptions,
  ) {
    this.files = new SlackFiles(options.downloads);
    const entries = entriesOf(input, archive, options.report);
    const take = <Item>(list: string, item: z.ZodType<Item>) => {
      const file = entries.get(`${list}.json`);
      entries.delete(`${list}.json`);
      return file ? this.listIn(file, item) : [];
    };
    this.workspaces = [...entries.keys()].flatMap((name) => WORKSPACE_FILE.exec(name)?.[1] ?? []);
    const folders = ['', ...this.workspaces];
    const local = folders.flatMap((folder) => [...take(`${folder}users`, User)]);
    const all = take('org_users', User);
    const localIds = new Set(local.map(({ id }) => id));
    // If a user is listed twice, the first entry wins. With several workspaces the organization's list comes first, so
    // it decides who is an admin.
    for (const user of this.workspaces.length > 1 ? [...all, ...local] : [...local, ...all]) {
      // Treat users from a workspace that was not exported as guests: they saw only the channels that were shared with
      // them.
      if (local.length > 0 && !localIds.has(user.id)) user.is_stranger = true;
      if (this.users.has(user.id)) options.report.skipped('people', 'listed twice', shown(user.id));
      else this.users.set(user.id, user);
    }
    this.people = peopleOf([...this.users.values()], options.report);
    this.authors = new Authors([...this.users.values()]);
    this.groups = new SlackGroups(take('usergroups', SlackGroup));
    for (const folder of folders)
      for (const list of LISTS)
        for (const channel of take(folder + list, Channel)) this.addChannel(channel, list, folder);
    const nameOf = (id: string) =>
      this.channels.get(id)?.name?.normalize() ?? this.authors.nameOf(id) ?? this.groups.handles.get(id) ?? id;
    this.origin = { kind: 'slack', idOf: (id) => id, nameOf, realNames: this.authors.realNames };
    this.findDays(entries);
    this.scan();
  }

  /** The records of all people, groups and rooms. */
  *directory(): Iterable<ChatRecord> {
    yield* this.people.values();
    yield* this.groups.records((id) => this.people.has(id), this.options);
    // Put the general channel first, because a person's first room is the one that opens for them. Put archived
    // channels last, so that these are left out if somebody exceeds the limit on rooms per person.
    const rank = ({ is_general, is_archived }: Channel) => (is_general ? 0 : is_archived ? 2 : 1);
    const channels = [...this.channels.values()].sort((a, b) => rank(a) - rank(b));
    for (const channel of channels) {
      const people = participantsOf(channel);
      if (!people) yield this.roomOf(channel);
      for (const name of [channel.id, channel.name ?? channel.id]) this.links.rooms.set(name, people ?? channel.id);
      this.links.scan(`${channel.topic?.value} ${channel.purpose?.value}`);
      const kind = `${channel.is_archived ? 'archived ' : ''}${channel.isOpen ? 'public' : 'private'} rooms`;
      const grid = this.workspaces.length > 1 ? ', since the export has several workspaces' : '';
      const why = channel.isDirect ? `, since a direct conversation has 1 to ${MAX_IN_CONVERSATION} people` : grid;
      this.options.report.imported('channels', people ? 'as direct conversations' : `as ${kind}${why}`);
    }
    // A conversation needs an account for each participant. Participants who are not listed as users get removed
    // accounts, which cannot sign in.
    for (const nick of new Set(channels.flatMap((channel) => participantsOf(channel) ?? [])))
      if (!this.people.has(nick)) yield { type: 'person', nick, role: 'guest', removed: true };
  }

  /**
   * Makes the second pass, which yields topics, messages and events. Mentions use the names that `chat` has assigned.
   * @throws ExitError
   */
  *records(chat: NewChat): Iterable<ChatRecord> {
    const { authors, files, links } = this;
    let done = 0;
    for (const channel of this.channels.values()) {
      const room = participantsOf(channel) ?? channel.id;
      const text = [...new Set([channel.topic?.value, channel.purpose?.value])].filter(Boolean).join(' | ');
      const topic = plainMessage({ text }, this.workspaceFor(chat, channel, channel.id));
      const label = shown(channel.name ?? channel.id);
      if (room === channel.id) links.count(chat.setTopic(room, topic), room, label);
      else this.options.report.lost(label, { 'the topic of a direct message': channel.topic?.value });
      const history = new ChannelHistory({ report: this.options.report, authors, files, links, channel, room });
      for (const file of this.days.get(channel) ?? []) {
        const where = clean(file.name);
        const workspace = this.workspaceFor(chat, channel, where);
        for (const message of this.listIn(file, SlackMessage)) {
          yield* history.convert(message, workspace, where);
          done += 1;
        }
        this.options.progress(`converting ${done} of ${this.messages} messages`);
      }
      yield* history.finish(label);
    }
    links.reportTo(this.options.report);
  }

  private addChannel(one: z.infer<typeof Channel>, list: (typeof LISTS)[number], folder: string): void {
    const known = this.channels.get(one.id);
    if (known) this.options.report.skipped('channels', 'listed twice', shown(one.id));
    const isPrivate = one.is_private || one.is_group || one.is_mpim || one.is_im || known?.isOpen === false;
    const isDirect = list === 'dms' || list === 'mpims' || Boolean(one.is_im || one.is_mpim);
    // With several workspaces, import even public channels as private rooms. A Slack channel is public only within its
    // workspace, whereas a public room is open to the whole chat.
    const isOpen = list === 'channels' && !isPrivate && this.workspaces.length <= 1;
    const members = isDirect ? one.members?.map((id) => this.authors.inConversation(id)) : one.members;
    this.channels.set(one.id, { ...one, members, isOpen, isDirect });
    for (const name of [one.id, one.name ?? one.id]) addTo(this.folders, (folder + name).normalize(), one.id);
  }

  /** Assigns the files with messages to their channels, and reports the entries that are not imported. */
  private findDays(entries: ReadonlyMap<string, ArchiveFile>): void {
    const { report } = this.options;
    for (const [name, file] of entries) {
      const folder = DAY_FILE.exec(name)?.[1]?.normalize();
      // If a public and a private channel share a folder, their messages cannot be told apart, so all go to the private one.
      const all = [...(this.folders.get(folder) ?? [])].flatMap((id) => this.channels.get(id) ?? []);
      const [channel, second] = all.every(({ isOpen }) => isOpen) ? all : all.filter(({ isOpen }) => !isOpen);
      if (channel && !second) pushTo(this.days, channel, file);
      else if (folder) {
        const why = second
          ? 'in a folder that two channels share; rename one in its list'
          : 'in a folder of no listed channel';
        for (const _ of this.listIn(file, z.unknown())) report.skipped('messages', why, clean(name));
      } else if (!this.files.offer(name, file) && !isEmptyList(file))
        report.skipped('other', 'an unsupported part of the export', clean(name));
    }
  }

  private scan(): void {
    const { report, limits, progress } = this.options;
    const maxBytes = Math.min(limits.fileBytes, MAX_ENTRY_BYTES);
    for (const user of this.users.values()) {
      const url = photoOf(user);
      if (url || this.files.stored.has(user.id))
        this.files.want(user.id, { url: url ?? '', maxBytes: MAX_PICTURE_BYTES });
    }
    // Parsing is slow, so skip the messages that this pass does not need: those without a file, a bot, a group or an
    // unlisted user.
    const isWanted = (json: string) => {
      this.messages += 1;
      this.links.scan(json);
      return (
        /"(?:file|bot_)|!subteam\^/.test(json) ||
        (json.includes('"user_profile"') &&
          [...json.matchAll(/"user"\s*:\s*"(\w*)/g)].some(([, id = '']) => !this.users.get(id)?.name))
      );
    };
    for (const day of [...this.days.values()].flat()) {
      for (const message of this.listIn(day, SlackMessage, isWanted)) {
        this.authors.learnFrom(message);
        this.groups.learnFrom(message.text);
        for (const file of refuseMessage(message) ? [] : filesOf(message)) {
          const url = file.url_private_download ?? file.url_private ?? '';
          if (file.id) this.files.want(file.id, { url, bytes: file.size, maxBytes }, file.mimetype);
        }
      }
      progress(`checked ${this.messages} messages`);
    }
    for (const { name } of this.files.unused()) report.skipped('other', 'a file of no imported message', clean(name));
  }

  async *photos(): AsyncIterable<RecordOf<'photo'>> {
    const { report } = this.options;
    for (const user of this.users.values()) {
      const content = await this.files.contentOf(user.id);
      if (!this.files.stored.has(user.id) && !photoOf(user)) continue;
      const isInvalid = content && refusePicture({ type: typeOf(content), bytes: content.length });
      const { how, missing = isInvalid && 'not PNG, JPEG or WebP' } = this.files.statusOf(user.id);
      if (missing) report.skipped('photos', missing, shown(user.name ?? user.id));
      else report.imported('photos', how);
      if (content && !missing) yield { type: 'photo', nick: user.id, data: Buffer.from(content).toString('base64') };
    }
  }

  private roomOf(channel: Channel): RecordOf<'room'> {
    const { isOpen, is_archived, is_general } = channel;
    const members = (channel.members ?? []).filter((id) => this.people.get(id)?.removed === false);
    const isGuest = (id: string) => this.people.get(id)?.role === 'guest';
    // An archived public room keeps only its guests as members, because everybody else can read it without joining.
    const kept = is_archived && isOpen ? members.filter(isGuest) : members;
    this.options.report.lost(shown(channel.name ?? channel.id), {
      'the membership of a bot, or of a deactivated or unlisted user': (channel.members?.length ?? 0) - members.length,
      'a membership in an archived public channel': members.length - kept.length,
      "a channel's canvas, tabs or posting permissions": /"(?:file_id|type|user)":\[?"\w/.test(
        JSON.stringify(channel.properties),
      ),
    });
    return {
      type: 'room',
      name: channel.id,
      options: ([!isOpen && 'invite-only', is_archived && 'archived', is_general && 'auto-join'] as const).flatMap(
        (one) => one || [],
      ),
      members: kept,
      // The creator becomes a moderator only if still a member, because moderators can read a private room.
      moderators: members.filter((id) => id === channel.creator && !isGuest(id)),
    };
  }

  private workspaceFor(chat: NewChat, here: Channel, where: string): Workspace {
    const mayQuote = (id: string) => id === here.id || this.channels.get(id)?.isOpen;
    return {
      mayQuote,
      nameOf: (id) => {
        const channel = this.channels.get(id);
        if (this.groups.handles.has(id)) return chat.groupOf(id)?.name ?? this.groups.handles.get(id);
        if (!channel) return this.authors.nameOf(id) && chat.nickOf(id);
        // A link to another private channel shows the channel's ID, so that its name is not disclosed to non-members.
        return mayQuote(id) && !channel.isDirect ? chat.roomOf(id).name : id;
      },
      leaveOut: (what) => this.options.report.skipped('other', what, where),
    };
  }

  private listIn<Item>(file: ArchiveFile, item: z.ZodType<Item>, isWanted?: (json: string) => boolean): Iterable<Item> {
    const where = path.join(this.input, clean(file.name));
    if (file.bytes > MAX_ENTRY_BYTES) throw badInput(where, `has more than ${MAX_ENTRY_BYTES} bytes; split it`);
    return parseList(item, file.read(), where, isWanted);
  }
}

/**
 * The export's files, sorted and keyed by their paths below its top folder. The top folder is searched for, because an
 * export that was unpacked and zipped again is nested in an extra folder.
 */
function entriesOf(input: string, archive: readonly ArchiveFile[], report: ImportReport): Map<string, ArchiveFile> {
  const files = archive.filter(({ name }) => !MACOS_FILE.test(name)).sort((a, b) => (a.name < b.name ? -1 : 1));
  const [top] = files.flatMap(({ name }) => USERS_FILE.exec(name)?.[1] ?? []).sort((a, b) => a.length - b.length);
  if (top === undefined || !LISTS.some((list) => files.some(({ name }) => name === `${top}${list}.json`)))
    throw badInput(input, 'is not a Slack export; name the zip file or folder that has users.json and channels.json');
  const entries = new Map<string, ArchiveFile>();
  for (const file of files) {
    const name = file.name.slice(top.length);
    if (file.name.startsWith(top) && !entries.has(name)) entries.set(name, file);
    else report.skipped('other', 'an entry outside the export, or with the name of another', clean(file.name));
  }
  return entries;
}

/** The people of a direct conversation; undefined if the channel becomes a room. */
function participantsOf({ isDirect, members }: Channel): string[] | undefined {
  if (!isDirect || !members?.length || members.length > MAX_IN_CONVERSATION) return undefined;
  return members.length === 1 ? [...members, ...members] : members;
}

/** The URL of a user's photo, unless it is one of Slack's placeholders. */
function photoOf({ profile }: User): string | undefined {
  if (profile?.is_custom_image === false) return undefined;
  return profile?.image_512 ?? profile?.image_192 ?? profile?.image_original ?? profile?.image_72;
}

/** Whether a file contains only an empty JSON list. Slack exports such a file for each feature that was not used. */
function isEmptyList(file: ArchiveFile): boolean {
  return file.bytes < 16 && /^[\s[\]{}]*$/.test(file.read().toString());
}

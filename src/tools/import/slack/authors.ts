/** Determines the author of each message in a Slack export, and the author's name. Pure. */
import * as z from 'zod';

/** An optional string. Invalid values become undefined instead of failing the import, as old and third-party exports have them. */
export const maybeText = z.string().min(1).optional().catch(undefined);
export const flag = z.boolean().nullish();
export const SLACKBOT = 'USLACKBOT';
const named = z.object({ name: maybeText, real_name: maybeText }).optional().catch(undefined);

export const User = z.object({
  id: z.string(),
  name: maybeText,
  real_name: maybeText,
  tz: maybeText,
  team_id: maybeText,
  enterprise_user: z.object({ enterprise_id: maybeText }).nullish(),
  deleted: flag,
  is_bot: flag,
  is_admin: flag,
  is_owner: flag,
  is_primary_owner: flag,
  is_restricted: flag,
  is_ultra_restricted: flag,
  is_stranger: flag,
  profile: z
    .looseObject({
      guest_expiration_ts: z.coerce.number().optional().catch(undefined),
      bot_id: maybeText,
      display_name: maybeText,
      real_name: maybeText,
      title: maybeText,
      email: maybeText,
      image_72: maybeText,
      image_192: maybeText,
      image_512: maybeText,
      image_original: maybeText,
      is_custom_image: flag,
    })
    .nullish(),
});
export type User = z.infer<typeof User>;

const Reaction = z.object({ name: maybeText, users: z.array(z.string().min(1)).catch([]), count: z.int().catch(1) });
export const Reactions = z.array(Reaction).nullish();

export const AuthorFields = z.object({
  subtype: maybeText,
  text: maybeText,
  user: maybeText,
  user_profile: named,
  comment: z
    .looseObject({ user: maybeText, reactions: Reactions.catch(undefined) })
    .optional()
    .catch(undefined),
  bot_id: maybeText,
  bot_link: maybeText,
  bot_profile: named,
  username: maybeText,
});
type AuthorFields = z.infer<typeof AuthorFields>;

/** Extracts an integration's ID and name from Slack's message that announces the integration. */
const SERVICE_LINK = /\/services\/(\w+)\|([^<>]+)>/;
/** The separator in an author ID between a bot's ID and a name that the bot posts under. */
const AS = ' as ';

/** Maps messages to author IDs. An integration may post under many names, and each name is a separate author. */
export class Authors {
  /** The full names that messages give for their authors. */
  readonly realNames = new Map<string, string>();
  private readonly names = new Map([[SLACKBOT, 'slackbot']]);
  /** Maps a bot ID to the ID of the Slack user that represents the app. */
  private readonly apps = new Map<string, string>();
  private readonly humans = new Set<string>();
  private readonly bots = new Set([SLACKBOT]);

  constructor(users: readonly User[]) {
    for (const { id, name, is_bot, profile } of users) {
      if (name) this.names.set(id, name);
      if (profile?.bot_id) this.apps.set(profile.bot_id, id);
      if (is_bot) this.bots.add(id);
      if (!this.bots.has(id)) this.humans.add(id);
    }
  }

  /** Collects names from a message. Bots and users of other workspaces are not in users.json, and only some messages name them. */
  learnFrom({ subtype, text, user, user_profile, bot_id, bot_link, bot_profile }: AuthorFields): void {
    const [, service, name] = (isAboutBot(subtype) && SERVICE_LINK.exec(bot_link ?? text ?? '')) || [];
    this.learn(bot_id ?? service, name ?? bot_profile?.name);
    this.learn(user, user_profile?.name);
    if (user && user_profile?.real_name) this.realNames.set(user, user_profile.real_name);
  }

  of({ user, comment, bot_id, bot_profile, username }: AuthorFields): string {
    const sender = user ?? comment?.user;
    if (sender !== undefined && this.humans.has(sender)) return sender;
    const isBot = bot_id !== undefined && !this.names.has(sender ?? '');
    const id = (isBot ? (this.apps.get(bot_id) ?? bot_id) : sender) ?? 'bot';
    const name = username ?? (id === bot_id ? bot_profile?.name : undefined);
    return name === undefined || name.toLowerCase() === this.nameOf(id)?.toLowerCase() ? id : id + AS + name;
  }

  /** Whether a bot wrote the message. A message that an app posts on behalf of a user counts as that user's. */
  isOfBot({ subtype, user = '', bot_id }: AuthorFields): boolean {
    return !this.humans.has(user) && (this.bots.has(user) || bot_id !== undefined || subtype === 'bot_message');
  }

  /**
   * The author ID to use for a user in direct messages. A bot gets a separate account for these. Its main account can
   * be reactivated with `synod bot add`, and whoever does that must not be able to read its direct messages.
   */
  inConversation(id: string): string {
    return this.bots.has(id) ? `${id}${AS}${this.nameOf(id) ?? id}-slack` : id;
  }

  nameOf(author: string): string | undefined {
    return author.includes(AS) ? author.slice(author.indexOf(AS) + AS.length) : this.names.get(author);
  }

  private learn(id: string | undefined, name: string | undefined): void {
    if (id && name && !this.names.has(id)) this.names.set(id, name);
  }
}

/** Whether the subtype announces that an integration was added, changed or removed. */
export function isAboutBot(subtype = ''): boolean {
  return subtype.startsWith('bot_') && subtype !== 'bot_message';
}

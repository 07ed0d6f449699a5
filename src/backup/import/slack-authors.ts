/** Who wrote a message of a Slack export, and what they are called. Pure. */
import * as z from 'zod';

/** Old exports and other programs' have odd values, which are no reason to refuse a message. */
export const maybeText = z.string().min(1).optional().catch(undefined);
const named = z.object({ name: maybeText }).optional().catch(undefined);

export const User = z.object({
  id: z.string(),
  name: maybeText,
  deleted: z.boolean().nullish(),
  is_bot: z.boolean().nullish(),
  profile: z.object({ bot_id: maybeText }).nullish(),
});
export type User = z.infer<typeof User>;

export const Signed = z.object({
  subtype: maybeText,
  text: maybeText,
  user: maybeText,
  user_profile: named,
  comment: z.object({ user: maybeText }).optional().catch(undefined),
  bot_id: maybeText,
  bot_link: maybeText,
  bot_profile: named,
  username: maybeText,
});
type Signed = z.infer<typeof Signed>;

/** In the message that says that an integration was added. */
const SERVICE_LINK = /\/services\/(\w+)\|([^<>]+)>/;
/** Between the id of a bot and a name under which it writes. */
const AS = ' as ';

/** An author is an id. One integration may write under many names, and each of those is an author. */
export class Authors {
  private readonly names = new Map([['USLACKBOT', 'slackbot']]);
  /** The users that stand for apps, by the ids of their bots. */
  private readonly apps = new Map<string, string>();
  private readonly humans = new Set<string>();
  private readonly bots = new Set(['USLACKBOT']);

  constructor(users: readonly User[]) {
    for (const { id, name, is_bot, profile } of users) {
      if (name) this.names.set(id, name);
      if (profile?.bot_id) this.apps.set(profile.bot_id, id);
      if (is_bot) this.bots.add(id);
      if (!this.bots.has(id)) this.humans.add(id);
    }
  }

  /** Bots and people of other workspaces are in no list. Only some of the messages have their names. */
  learnFrom({ subtype, text, user, user_profile, bot_id, bot_link, bot_profile }: Signed): void {
    const [, service, name] = (isAboutBot(subtype) && SERVICE_LINK.exec(bot_link ?? text ?? '')) || [];
    this.learn(bot_id ?? service, name ?? bot_profile?.name);
    this.learn(user, user_profile?.name);
  }

  of({ user, comment, bot_id, bot_profile, username }: Signed): string {
    const sender = user ?? comment?.user;
    if (sender !== undefined && this.humans.has(sender)) return sender;
    const isBot = bot_id !== undefined && !this.names.has(sender ?? '');
    const id = (isBot ? (this.apps.get(bot_id) ?? bot_id) : sender) ?? 'bot';
    const name = username ?? (id === bot_id ? bot_profile?.name : undefined);
    return name === undefined || name.toLowerCase() === this.nameOf(id)?.toLowerCase() ? id : id + AS + name;
  }

  /** What an app posts for a user is that user's. */
  isOfBot({ subtype, user = '', bot_id }: Signed): boolean {
    return !this.humans.has(user) && (this.bots.has(user) || bot_id !== undefined || subtype === 'bot_message');
  }

  nameOf(author: string): string | undefined {
    return author.includes(AS) ? author.slice(author.indexOf(AS) + AS.length) : this.names.get(author);
  }

  private learn(id: string | undefined, name: string | undefined): void {
    if (id && name && !this.names.has(id)) this.names.set(id, name);
  }
}

/** An integration was added, changed or removed. */
export function isAboutBot(subtype = ''): boolean {
  return subtype.startsWith('bot_') && subtype !== 'bot_message';
}

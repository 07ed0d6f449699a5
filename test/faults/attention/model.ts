/**
 * A reference model of the unread counts, inbox and pushes that one person, the reader, must get for a room or direct conversation. It
 * imports no product code, so that it cannot share the product's bugs.
 */

export const READER = 0;

/** How a text concerns the reader. A `decoy` looks like a mention or a keyword, but is neither. */
export type Content = 'plain' | 'decoy' | 'mention' | 'keyword' | 'channel';

export interface Message {
  readonly index: number;
  readonly author: number;
  /** The first message of the thread that this message belongs to; undefined if this message is not a reply. */
  readonly root: Message | undefined;
  readonly threadOnly: boolean;
  /** Whether the reader followed the thread when this reply was posted. */
  readonly wasFollowed: boolean;
  content: Content;
  /**
   * Whether the message ever mentioned the reader or replied to them. Only then does a reply that is not shown in the room get a red badge.
   */
  isForReader: boolean;
  isDeleted?: boolean;
  /** Whether an edit added a mention or keyword that notifies the reader, and the reader has not read this message since. */
  isLate?: boolean;
  /** Whether the reader has opened, answered, saved or reacted to the message while it was in their inbox. */
  isSettled?: boolean;
  /** Whether the reader has marked this reply as unread. */
  isMarked?: boolean;
  isSaved?: boolean;
}

const isPersonal = (content: Content) => content === 'mention' || content === 'keyword';
const notifies = ({ content, wasFollowed }: Message) => wasFollowed || isPersonal(content) || content === 'channel';

export class ModelRoom {
  readonly messages: Message[] = [];
  readonly threads = new Map<Message | undefined, { on: boolean; read: number }>();
  marker = 0;
  level: 'all' | 'mentions' | 'muted';

  constructor(
    readonly isDirect: boolean,
    private readonly ignored: ReadonlySet<number>,
  ) {
    this.level = isDirect ? 'all' : 'mentions';
  }

  /** @returns whether the reader gets a push */
  post(author: number, content: Content, parent?: Message, inRoom = false): boolean {
    const index = this.messages.length + 1;
    const root = parent?.root ?? parent;
    const isAddressed = author === READER || isPersonal(content) || (parent !== root && parent?.author === READER);
    const isImplied = !this.threads.has(root) && (this.isDirect || root?.author === READER);
    if (root && (isAddressed || isImplied)) this.follow(root, true, index - 1);
    const wasFollowed = this.threads.get(root)?.on === true;
    const isForReader = isPersonal(content) || parent?.author === READER;
    const message = {
      isForReader,
      index,
      author,
      content,
      root,
      threadOnly: !!root && !inRoom && content !== 'channel',
      wasFollowed,
    };
    this.messages.push(message);
    if (author === READER && parent && root) {
      const asked = this.messages.filter(
        (one) => one.root === root && one.threadOnly && one.isForReader && this.isNew(one),
      );
      for (const answered of [parent, root, ...asked]) this.settle(answered);
    }
    return this.counts(message) && (notifies(message) || (this.level === 'all' && !message.threadOnly));
  }

  /** @returns whether the reader gets a push */
  edit(message: Message, content: Content): boolean {
    const before = notifies(message);
    message.content = content;
    message.isForReader ||= isPersonal(content) || content === 'channel';
    if (before || !notifies(message) || message.author === READER) return false;
    message.isLate = true;
    if (message.root && isPersonal(content)) this.follow(message.root, true);
    return this.counts(message);
  }

  follow(root: Message, on: boolean, read = this.messages.length): void {
    if (!on || !this.threads.get(root)?.on) this.threads.set(root, { on, read });
    if (!on) this.unmark(root);
  }

  settle(message: Message): void {
    if (this.isListed(message) && message.author !== READER)
      Object.assign(message, { isSettled: true, isLate: false, isMarked: false });
  }

  /** The reader opens the message from the inbox, or saves it. */
  handle(message: Message): void {
    this.settle(message);
    if (this.isDirect && !message.threadOnly) this.marker = Math.max(this.marker, message.index);
  }

  markUnread(message: Message): void {
    if (message.root && message.threadOnly) {
      this.follow(message.root, true);
      message.isMarked = true;
    } else {
      this.marker = Math.min(this.marker, message.index - 1);
      message.isSettled = false;
    }
  }

  private unmark(root: Message | undefined, through = this.messages.length): void {
    for (const message of this.messages.slice(0, through)) if (message.root === root) message.isMarked = false;
  }

  private isNew(message: Message): boolean {
    return message.isLate || message.isMarked || (!message.isSettled && this.isUnread(message));
  }

  private isListed(message: Message): boolean {
    return notifies(message) && (message.threadOnly || !this.isDirect);
  }

  read(index = this.messages.length): void {
    this.marker = Math.max(this.marker, index);
    for (const message of this.messages.slice(0, index)) message.isLate = false;
  }

  readThread(root: Message | undefined, index = this.messages.length): void {
    const thread = this.threads.get(root);
    if (thread) thread.read = Math.max(thread.read, index);
    this.unmark(root, index);
  }

  /** What the reader must see: the sidebar's counts, the unread inbox messages, the saved messages, and each thread's unread replies. */
  expected() {
    const all = this.messages.filter((message) => this.counts(message));
    const existing = this.messages.filter(({ isDeleted }) => !isDeleted);
    const isNewReply = (one: Message) => one.threadOnly && this.threads.get(one.root)?.on && this.isUnread(one);
    const replies = existing.filter((one) =>
      one.isMarked ? this.level !== 'muted' : this.counts(one) && isNewReply(one),
    );
    const unread = replies.length + all.filter((one) => !one.threadOnly && one.index > this.marker).length;
    const inbox = all.filter((one) => this.isListed(one) && this.isNew(one));
    const threads: Record<number, number> = {};
    for (const index of replies.map(({ root }) => root?.index ?? 0)) threads[index] = (threads[index] ?? 0) + 1;
    const red = inbox.filter((one) => (this.isDirect ? !replies.includes(one) : one.isForReader || !one.threadOnly));
    return {
      unread,
      mentions: red.length + (this.isDirect ? unread : 0),
      inbox: inbox.map(({ index }) => index),
      threads,
      later: this.messages.filter(({ isSaved }) => isSaved).map(({ index }) => index),
    };
  }

  private counts({ author, isDeleted }: Message): boolean {
    return this.level !== 'muted' && author !== READER && !isDeleted && !this.ignored.has(author);
  }

  private isUnread({ index, root, threadOnly }: Message): boolean {
    const thread = threadOnly ? this.threads.get(root) : undefined;
    if (thread && (thread.on || index <= thread.read)) return index > thread.read;
    return index > this.marker;
  }
}

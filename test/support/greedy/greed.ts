/**
 * Generates the commands of an abusive ("greedy") member: every valid command, as large and as often as possible, with worst-case contents.
 * The commands are derived from their schemas in chat/features, so new ones are covered automatically. The state machine's tests, the
 * simulator and `npm run greedy` use this.
 */

import { type Command, type CommandOf, GroupCommand } from '../../../src/chat/api/commands';
import { PUBLIC_QUERIES, problemIn, type QueryCall } from '../../../src/chat/api/queries';
import { LOCK_NAME } from '../../../src/chat/features/programs/locks';
import type { Person } from '../../../src/chat/state/people';
import type { ChatState } from '../../../src/chat/state/state';
import { idOfSecret } from '../../../src/chat/values/attachments';
import type { PersonKey } from '../../../src/chat/values/ids';
import { type ChatLimits, MIN_LEASE_MS } from '../../../src/chat/values/limits';
import { type Random, randomInt } from '../../../src/lib/prng';
import { record, type Schema } from '../../../src/lib/schema';
import { MAX_PAYLOAD_BYTES } from '../../../src/protocol/wire/limits';
import { hashOfCode } from '../../../src/protocol/wire/proof';
import { runOf, WORST_PIECES, worstKeyword } from './contents';

export interface GreedOptions {
  readonly random: Random;
  readonly limits: Pick<ChatLimits, 'textBytes' | 'topicBytes' | 'nameChars' | 'roomsPerPerson'>;
  /** The length of the longest text that the member can send, in bytes. */
  readonly maxBytes: number;
  /** The nicks and keys of the people at whom the member may aim commands. */
  readonly others: () => readonly string[];
}

/** Makes the value of a field for the nth command of a burst. */
type Maker = (nth: number) => unknown;

/** Fields that name a room, and those that name a person. Any other text field gets any kind of text. */
const ROOM_FIELD = /room/i;
const PERSON_FIELD = /nick|who|^to$|device/i;
/** A letter that takes three bytes in UTF-8. */
const WIDE = '語';
/** The most characters in one burst of commands. Without this cap, a burst of the longest commands would use up the member's rate limit. */
const BURST_UNITS = 200_000;

/** The maximum length of texts and lists in a subscription's arguments. Both are short, so that many subscriptions fit into one request. */
const ARGUMENT_UNITS = 40;
const ARGUMENT_ITEMS = 2;

/**
 * Returns the nth way to write a name in upper and lower case. The server treats each spelling as a separate subscription, although all
 * return the same rows.
 */
export function spellingOf(name: string, nth: number): string {
  return [...name].map((letter, at) => ((nth >> at) & 1 ? letter.toUpperCase() : letter)).join('');
}

/** What the greedy member has: its rooms, its own nick and those of its invitees, and its consumers. */
export interface Holdings {
  readonly rooms: readonly string[];
  readonly nicks: readonly string[];
  readonly consumers: Person['consumers'];
}

export class Greed {
  private made = 0;
  /** The worst-case text piece from which the member's keywords and half of its long texts are built. */
  private readonly piece: string;
  private firstRooms: readonly string[] = [];
  private holdings: Holdings = { rooms: [], nicks: [], consumers: [] };

  /** `name` makes this member's names and texts differ from those of other members. */
  constructor(
    private readonly name: string,
    private readonly options: GreedOptions,
  ) {
    this.piece = this.pick(WORST_PIECES);
  }

  /** Returns a new name of the greatest valid length. */
  newName(): string {
    const start = this.unique();
    return start + WIDE.repeat(this.options.limits.nameChars - start.length);
  }

  /** Up to `count` commands, of one kind or of a few alternating kinds. */
  burst(count: number, holdings: Holdings, among = GroupCommand.members): readonly Command[] {
    const { random, limits } = this.options;
    this.holdings = holdings;
    if (this.firstRooms.length < limits.roomsPerPerson)
      this.firstRooms = [...new Set([...this.firstRooms, ...holdings.rooms])];
    const fresh = Array.from({ length: count }, () => this.newName());
    // Join rooms often: most commands need a room, and being in many rooms makes other commands expensive.
    const isRoomy = 2 * holdings.rooms.length >= limits.roomsPerPerson;
    if (!isRoomy && random.next() < 0.3) return this.joins(fresh);
    const kinds = Array.from({ length: this.pick([1, 1, 2, 3]) }, () => this.pick(among));
    const makers = kinds.map((kind) => this.makerOf(kind, '', fresh));
    const commands: Command[] = [];
    for (let [at, units] = [0, 0]; at < count && units < BURST_UNITS; at += 1) {
      const command = singleOf((makers[at % makers.length] as Maker)(Math.floor(at / makers.length)) as GroupCommand);
      commands.push(command.type === 'advance' && random.next() < 0.7 ? this.moving(command) : command);
      units += JSON.stringify(command).length;
    }
    return commands;
  }

  /** Up to `count` subscriptions to one query, with arguments that differ as far as possible. */
  subscriptions(count: number, holdings: Holdings, query = this.pick(PUBLIC_QUERIES)): readonly QueryCall[] {
    this.holdings = holdings;
    const make = this.makerOf(
      record(query.args),
      '',
      Array.from({ length: count }, () => this.newName()),
    );
    const shortened = (value: unknown, nth: number): unknown => {
      if (Array.isArray(value)) return value.slice(0, ARGUMENT_ITEMS).map((one) => shortened(one, nth));
      return typeof value === 'string' ? spellingOf(value.slice(0, ARGUMENT_UNITS), nth) : value;
    };
    return Array.from({ length: count }, (_, nth) => {
      const args = Object.entries(make(nth) as object).map(([name, value]) => [name, shortened(value, nth)]);
      return { what: query.what, args: Object.fromEntries(args) } as QueryCall;
    }).filter((call) => !problemIn(call));
  }

  /**
   * Rewrites an `advance` command to refer to an existing consumer and its current position. Otherwise the command would have no effect,
   * and the bot replies that it carries would not be posted.
   */
  private moving(command: CommandOf<'advance'>): Command {
    const { name, position } = this.pick(this.holdings.consumers) ?? {};
    if (name === undefined || position === undefined) return { type: 'add-consumer', name: command.consumer };
    const moved = { name, position: position + 1 };
    this.holdings = { ...this.holdings, consumers: [moved] };
    return { ...command, consumer: name, from: position, to: moved.position };
  }

  /**
   * Returns commands that join new rooms, or that rejoin the member's earliest rooms. Rejoining still works when the member may create no
   * more rooms.
   */
  private joins(fresh: readonly string[]): readonly Command[] {
    const { random } = this.options;
    const rooms = this.firstRooms.length > 0 && random.next() < 0.5 ? this.firstRooms.slice(0, fresh.length) : fresh;
    return rooms.map((room) => ({ type: 'join', room }));
  }

  /**
   * Returns a generator of values for a field. `fresh` is a list of unused names that all commands of a burst share, so that one command
   * can, for example, remove what another has created.
   */
  private makerOf(schema: Schema<unknown>, field: string, fresh: readonly string[]): Maker {
    const { holds } = schema;
    switch (holds.kind) {
      case 'record': {
        if ('type' in schema && schema.type === 'keyword' && this.options.random.next() < 0.8) {
          const on = this.inTurns([true, true, false]);
          return (nth) => ({ type: 'keyword', text: worstKeyword(this.piece, nth), on: on(nth) });
        }
        const fields = Object.entries(holds.fields).map(
          ([name, one]) => [name, this.makerOf(one, name, fresh)] as const,
        );
        const type = 'type' in schema ? { type: schema.type } : {};
        return (nth) => ({ ...type, ...Object.fromEntries(fields.map(([name, make]) => [name, make(nth)])) });
      }
      case 'text': {
        if (field === 'secret') return (nth) => idOfSecret(fresh[nth] ?? '');
        if (field === 'file') return (nth) => idOfSecret(idOfSecret(fresh[nth] ?? ''));
        if (holds.pattern) return this.patternMaker(field, holds.pattern);
        const max = holds.max ?? Number.POSITIVE_INFINITY;
        const make = this.textMaker(field, Math.min(max, this.options.maxBytes), fresh);
        // Truncate the value, because a nick or a key may be longer than this field allows.
        return (nth) => (make(nth) as string).slice(0, max);
      }
      case 'count':
        if (field === 'leaseMs') return this.inTurns([0, MIN_LEASE_MS, holds.max]);
        return this.inTurns([holds.min, holds.min + 1, holds.max]);
      case 'flag':
        return this.inTurns([true, false]);
      case 'one of':
        return this.inTurns(holds.names);
      case 'custom':
        if (holds.name !== 'texts') break;
        return this.textMaker(field, this.options.maxBytes, fresh);
      case 'checked':
        return this.makerOf({ ...schema, holds: holds.inner.holds }, field, fresh);
      case 'converted': {
        // Leave an optional value out half of the time.
        const make = this.makerOf(holds.inner, field, fresh);
        const isLeftOut = holds.inner.holds.kind === 'list' && this.options.random.next() < 0.5;
        return (nth) => holds.from(isLeftOut ? [] : make(nth));
      }
      case 'list': {
        const make = this.makerOf(holds.item, field, fresh);
        // A list ends once it exceeds a frame. Full lists within full lists would take more memory than this process has.
        return () => {
          const items: unknown[] = [];
          for (let units = 0; items.length < holds.max && units <= MAX_PAYLOAD_BYTES;) {
            items.push(make(items.length % fresh.length));
            units += JSON.stringify(items.at(-1) ?? null).length;
          }
          return items;
        };
      }
      case 'union':
        return this.makerOf(this.pick(holds.members), field, fresh);
      default:
    }
    throw new Error(`the greedy member cannot make the field ${field} yet`);
  }

  /** Generates the longest texts that match the pattern: either the same few in every burst, or new ones. */
  private patternMaker(field: string, pattern: RegExp): Maker {
    const length = [64, 43, 32].find((one) => pattern.test('0'.repeat(one)));
    if (!length) throw new Error(`the greedy member cannot make the field ${field} yet`);
    // In a key of 43 base64 characters, the two lowest bits of the last character must be zero. Multiplying by 16 makes the text end in
    // `0`, which satisfies that.
    const padded = (number: number) => (length === 43 ? 16 * number : number).toString(16).padStart(length, '0');
    if (this.options.random.next() < 0.6) return this.inTurns([0, 1].map(padded));
    return () => {
      this.made += 1;
      return padded(this.made);
    };
  }

  private textMaker(field: string, max: number, fresh: readonly string[]): Maker {
    const { limits, others } = this.options;
    const { rooms, nicks } = this.holdings;
    const people = [...others(), ...nicks.slice(-4)];
    const long = () => {
      const bytes = Math.min(max, this.pick([0, 64, limits.topicBytes, limits.topicBytes, limits.textBytes, max]));
      const piece = this.pick([this.piece, this.pick(WORST_PIECES)]);
      const filled = (start: string) => start + runOf(piece, bytes - start.length);
      return () => (bytes === 0 ? '' : filled(this.unique()));
    };
    const isNew = () => (nth: number) => fresh[nth];
    const ownRoom = () => this.inTurns(rooms);
    const conversation = () => this.inTurns(people.map((nick) => `@${nick}`));
    const somebody = () => this.inTurns(people);
    const group = () => () => Array.from({ length: 7 }, () => this.pick([...people, 'nobody'])).join();
    const ownNick = () => this.inTurns(nicks);
    const hash = () => (nth: number) => hashOfCode(fresh[nth] ?? '');
    if (field === 'code') return this.pick([hash, hash, hash, hash, long])();
    const lock = () => this.patternMaker(field, LOCK_NAME);
    if (field === 'name') return this.pick([isNew, isNew, isNew, ownRoom, lock, lock, lock, long])();
    if (ROOM_FIELD.test(field)) return this.pick([isNew, ownRoom, ownRoom, ownRoom, ownRoom, conversation, long])();
    if (PERSON_FIELD.test(field)) return this.pick([isNew, isNew, somebody, somebody, group, ownNick, ownNick, long])();
    return this.pick([long, long, long, long, isNew])();
  }

  /** Returns a generator that repeats one of the values, alternates between two, or cycles through all. */
  private inTurns(values: readonly unknown[]): Maker {
    if (values.length === 0) return () => this.newName();
    const first = randomInt(this.options.random, 0, values.length);
    const period = this.pick([1, 2, values.length]);
    return (nth) => values[(first + (nth % period)) % values.length];
  }

  private unique(): string {
    this.made += 1;
    return `${this.name}${this.made.toString(36)}_`;
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[randomInt(this.options.random, 0, items.length)] as Item;
  }
}

/** Turns a batch of messages into a single post, because a client posts messages one by one. */
function singleOf(command: GroupCommand): Command {
  if (command.type !== 'messages') return command;
  const { texts, ...rest } = command;
  return { ...rest, type: 'say', text: texts as unknown as string };
}

/** Reads from the chat state what a person has: their rooms, the nicks of themselves and their invitees, and their consumers. */
export function holdingsOf(state: ChatState, key: PersonKey): Holdings {
  const rooms = Array.from(state.people.get(key)?.rooms.keys() ?? [], (room) => state.nameOf(room));
  const nicks = [key, ...state.inviteesOf(key)].map((one) => state.nickOf(one));
  return { rooms, nicks, consumers: state.people.get(key)?.consumers ?? [] };
}

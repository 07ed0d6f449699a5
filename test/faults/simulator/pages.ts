/** Checks that a page of history contains every join and leave between its first and last event, or says that some are omitted. */
import type { ChatEvent, EventRun } from '../../../src/chat/values/events';
import { Violation } from './trace';

type Run = Pick<EventRun, 'kind' | 'position'>;

export class Pages {
  /** The positions of the joins and leaves in each room. */
  private readonly positions = new Map<string, number[]>();

  onEvent({ kind, room, position }: Pick<ChatEvent, 'kind' | 'room' | 'position'>): void {
    if (kind === 'join' || kind === 'leave') this.positions.set(room, [...(this.positions.get(room) ?? []), position]);
  }

  /** Checks one page of a room's history. Events up to the position `floor` are deleted, so they may be missing. @throws Violation */
  check(id: number, room: string, runs: readonly Run[], floor: number): void {
    const after = (runs.findLast(({ kind }) => kind === 'omitted') ?? runs[0])?.position ?? 0;
    const end = runs.at(-1)?.position ?? 0;
    const missing = this.positions
      .get(room)
      ?.find((one) => one > Math.max(after, floor) && one < end && !runs.some(({ position }) => position === one));
    if (missing)
      throw new Violation('nothing is left out', `server ${id} silently omits event ${missing} from a page of ${room}`);
  }
}

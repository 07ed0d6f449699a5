/** `npm run bench:people`: what people cost a server, who each are in many rooms: memory, and time to open a session. */
import { createHash } from 'node:crypto';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Entry } from '../src/chat/commands';
import type { SessionId } from '../src/chat/ids';
import { ChatState } from '../src/chat/state';
import { quantile } from './figures';

const PEOPLE = 10_000;
const FEW_PEOPLE = 10;
const ROOMS = 1000;
const ROOMS_EACH = 50;
const OPENINGS = 2000;
/** What is measured next must not wait for code that is compiled first. */
const FIRST_OPENINGS = 500;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

function heapMb(): number {
  collect();
  return process.memoryUsage().heapUsed / 1e6;
}

class Town {
  private readonly state = new ChatState();
  private round = 0;

  constructor(readonly people: number) {
    this.apply({ type: 'birth', id: sessionOf(0) });
    for (let number = 1; number <= people; number += 1) {
      const session = this.open(number, number);
      const joins = Array.from({ length: ROOMS_EACH }, (_, at) => ({
        type: 'join' as const,
        room: `room-${(number * 7 + at * 13) % ROOMS}`,
      }));
      this.apply({ type: 'group', session, firstSeq: 1, settled: 0, commands: joins });
      this.close(session, ROOMS_EACH + 1);
    }
  }

  /** Microseconds that the median opening of a session takes. */
  openingUs(): number {
    const times: number[] = [];
    for (let opening = 0; opening < FIRST_OPENINGS + OPENINGS; opening += 1) {
      const startMs = performance.now();
      const session = this.open(1 + (opening % this.people), this.people + 1 + opening);
      if (opening >= FIRST_OPENINGS) times.push(1000 * (performance.now() - startMs));
      this.close(session, 1);
    }
    return quantile(
      times.sort((a, b) => a - b),
      0.5,
    );
  }

  private open(person: number, number: number): SessionId {
    const session = sessionOf(number);
    const key = createHash('sha256').update(`${person}`).digest('base64url');
    const who = { session, key, device: 'laptop', code: '', nick: `person-${person}`, named: false, guest: false };
    const seen = { resume: false, position: 0, epoch: '', settled: 0 };
    this.apply({ type: 'open', ...who, server: 1, attachment: 'one', ...seen });
    return session;
  }

  private close(session: SessionId, firstSeq: number): void {
    this.apply({ type: 'group', session, firstSeq, settled: 0, commands: [{ type: 'close' }] });
  }

  private apply(entry: Entry): void {
    const done = this.state.apply(this.round, { time: this.round, steady: this.round, entries: [entry] });
    const refusal = [...done.opened, ...done.outcomes].find((result) => result.refusal)?.refusal;
    if (refusal) throw new Error(refusal.message);
    this.round += 1;
  }
}

function sessionOf(number: number): SessionId {
  return number.toString(16).padStart(16, '0');
}

const before = heapMb();
const town = new Town(PEOPLE);
const memoryMb = heapMb() - before;
const village = new Town(FEW_PEOPLE);
process.stdout.write(`${PEOPLE} people in ${ROOMS_EACH} rooms each: ${memoryMb.toFixed(0)} MB
opening a session, median: ${village.openingUs().toFixed(0)} µs with ${FEW_PEOPLE} people, ${town.openingUs().toFixed(0)} µs with ${PEOPLE}
`);

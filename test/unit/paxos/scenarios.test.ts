/**
 * Runs the scenario files in `scenarios/`. Each block in a file has commands, a line of dashes, and the expected trace.
 * `SYNOD_REWRITE=1 npx jest test/unit/paxos/scenarios` records the traces again; review the diff afterwards. The commands are:
 *
 *   cluster N [seed]        creates N servers with empty disks, without starting them
 *   start ID…               starts these servers from their disks
 *   elect                   runs until all servers follow one leader
 *   run MS                  lets time pass
 *   propose ID TEXT         makes a client of this server send a command
 *   state                   prints one line for each server, with its uncommitted values in brackets
 *   crash ID                crashes the server, which loses its unfinished writes
 *   forget ID               crashes the server and wipes its disk
 *   save ID                 makes a backup of the server's disk
 *   rollback ID             crashes the server and restores its disk from that backup
 *   snapshot ID             makes the server snapshot everything that it has applied, and truncate its log there
 *   pause ID, resume ID     pauses or resumes the server; messages to a paused server wait
 *   cut A B                 drops all messages from A to B
 *   isolate ID              drops all messages from and to the server
 *   lose TYPE [A B]         drops the messages of this type, optionally only those from A to B
 *   heal                    ends the effects of `cut`, `isolate` and `lose`
 *   connection A B down|up  makes the transport of A report that its connection to B has closed or opened
 *   trace all|brief|off     chooses which messages are printed; `brief` leaves out heartbeats, their replies, and votes
 */
import { join } from 'node:path';
import { showBallot } from '../../../src/paxos/ballot';
import { testScenarios } from '../../support/scenario-files';
import { Cluster } from './harness';
import { short, textOf } from './trace';

testScenarios(
  'the Paxos scenario %s produces its recorded message trace',
  join(__dirname, 'scenarios'),
  () => new Story(),
);

class Story {
  private cluster = new Cluster(3);
  private lines: string[] = [];
  private startedMs = 0;
  private shown: 'all' | 'brief' | 'off' = 'brief';
  private lost: { type: string; from: string | undefined; to: string | undefined }[] = [];

  /** The trace since the last call. */
  take(): string[] {
    const lines = this.lines;
    this.lines = [];
    this.startedMs = this.cluster.nowMs;
    return lines;
  }

  play(line: string): void {
    const [command, ...words] = line.split(' ');
    const [one, two] = words.map(Number);
    const { cluster } = this;
    if (command === 'cluster') this.begin(one!, two);
    else if (command === 'start') for (const id of words) cluster.start(Number(id));
    else if (command === 'elect') cluster.elect();
    else if (command === 'run') cluster.run(one!);
    else if (command === 'propose') cluster.propose(one!, words.slice(1).join('_'));
    else if (command === 'crash') cluster.crash(one!);
    else if (command === 'forget') cluster.forget(one!);
    else if (command === 'save') cluster.save(one!);
    else if (command === 'rollback') cluster.rollBack(one!);
    else if (command === 'snapshot') cluster.cutLog(one!);
    else if (command === 'pause') cluster.pause(one!);
    else if (command === 'resume') cluster.resume(one!);
    else if (command === 'cut') cluster.cut(one!, two!);
    else if (command === 'isolate') cluster.isolate(one!);
    else if (command === 'connection') cluster.setConnection(one!, two!, words[2] === 'up' ? 'up' : 'down');
    else if (command === 'lose') this.lost.push({ type: words[0]!, from: words[1], to: words[2] });
    else if (command === 'heal') this.heal();
    else if (command === 'trace') this.shown = words[0] as 'all' | 'brief' | 'off';
    else if (command === 'state') for (const id of cluster.servers) this.lines.push(this.describe(id));
    else throw new Error(`no such command: ${line}`);
  }

  private begin(servers: number, seed = 1): void {
    this.cluster = new Cluster(servers, seed);
    this.cluster.trace = (line) => this.note(line);
    this.cluster.filter = (from, to, { type }) =>
      !this.lost.some(
        (lost) =>
          lost.type === type &&
          (lost.from === undefined || lost.from === String(from)) &&
          (lost.to === undefined || lost.to === String(to)),
      );
  }

  private heal(): void {
    this.lost = [];
    this.cluster.heal();
  }

  private note(line: string): void {
    if (this.shown === 'off') return;
    if (this.shown === 'brief' && /^\d→\d (Heartbeat|Alive|Accepted)/.test(line)) return;
    this.lines.push(`+${Math.round(this.cluster.nowMs - this.startedMs)} ${line}`);
  }

  private describe(id: number): string {
    const node = this.cluster.node(id);
    if (!node.replica) return `${id}: down`;
    const { role, standing, ballot, leader, majority } = node.replica.view();
    const who = standing === 'voter' ? role : standing;
    const of = leader === 0 ? 'no leader' : `ballot ${showBallot(ballot)}`;
    const { promised, incarnation, vector } = node.replica.context.memory;
    const { log } = node.replica.context.memory;
    const values = this.cluster.values(id).map((value) => `'${short(value)}'`);
    for (let round = log.committed; round < log.end; round += 1) {
      const held = log.get(round);
      values.push(held ? `(${round}:${showBallot(held.ballot)}'${short(textOf(held.value))}')` : `(${round}:)`);
    }
    const cut = log.first > 0 ? `, log from ${log.first}` : '';
    const state = `promised ${showBallot(promised)}, incarnation ${incarnation} [${vector}]${cut}`;
    return `${id}: ${who}, ${of}${majority ? '' : ', no majority'}, ${state}: ${values.join(' ') || 'nothing'}`;
  }
}

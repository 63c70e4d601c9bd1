import type { LogHandle, Position } from '@commitlog/client';
import { LocalCluster, type LocalNode } from '../local-cluster/local-cluster.js';
import { pause, requireGoing } from '../pause.js';
import type { World } from '../world.js';
import { type Acknowledged, countIn } from './count.js';
import { appendThrough } from './failover.js';
import { readFrom } from './follower-read.js';
import { cutLines } from './lines.js';
import { type Onlooker, timelineOf, untilWatched } from './onlooker.js';

/** A longer line becomes several records, each well below the maximum size of a batch. */
const recordBytesMax = 512 * 1024;
const nodes = 3;
/** Pause between steps while a browser watches. */
const beatMs = 1500;

export interface DemoSettings {
  /** The text to append, line by line. */
  readonly text: Buffer;
  /** An empty directory for the cluster. */
  readonly dir: string;
  /** Whether the cluster keeps running. If so, the killed node is restarted at the end. */
  readonly isKept: boolean;
  /** A user who watches in a browser. The demo waits for the browser and pauses between steps. */
  readonly onlooker?: Onlooker;
}

/** Called after each step. */
export interface DemoAudience {
  ready(cluster: LocalCluster, leader: LocalNode, readyMs: number): void;
  appended(lines: number, ms: number): void;
  readBack(from: LocalNode, isIdentical: boolean, ms: number): void;
  killed(leader: LocalNode, next: LocalNode, pausedMs: number): void;
  counted(outcome: DemoOutcome): void;
  restarted(node: LocalNode, ms: number): void;
}

/** Times are whole milliseconds. */
export interface DemoOutcome {
  /** From the start of the command until three nodes voted and one of them was leader. */
  readonly readyMs: number;
  /**
   * Number of acknowledged records: those of the text, and those appended while the leader was
   * killed.
   */
  readonly records: number;
  /** Whether the text that a follower returned is identical. */
  readonly identical: boolean;
  readonly leaderKilled: boolean;
  readonly writesPausedMs: number;
  /** Acknowledged records that are not in the log. */
  readonly lost: number;
  /** Additional records in the log. */
  readonly duplicated: number;
}

/**
 * Runs the demo on a temporary cluster. All its processes end, unless the cluster is kept. Its
 * directory stays.
 *
 * @throws CommandError `agent-failed`, `interrupted`; CommitlogError
 */
export async function runDemo(settings: DemoSettings, audience: DemoAudience, world: World): Promise<DemoOutcome> {
  const signal = world.interruption();
  const cluster = await LocalCluster.start({ dir: settings.dir, nodes, signal }, world);
  let isLetGo = false;
  try {
    const outcome = await new Demo(settings, audience, cluster, world).run(signal);
    if (!settings.isKept) await settings.onlooker?.untilSeen(signal);
    if (settings.isKept) await cluster.letGo();
    isLetGo = settings.isKept;
    return outcome;
  } catch (error) {
    requireGoing(signal);
    throw error;
  } finally {
    if (!isLetGo) await cluster.stop();
  }
}

class Demo {
  readonly #settings: DemoSettings;
  readonly #audience: DemoAudience;
  readonly #cluster: LocalCluster;
  readonly #world: World;

  constructor(settings: DemoSettings, audience: DemoAudience, cluster: LocalCluster, world: World) {
    this.#settings = settings;
    this.#audience = audience;
    this.#cluster = cluster;
    this.#world = world;
  }

  async run(signal: AbortSignal): Promise<DemoOutcome> {
    const leader = await this.#leader();
    const readyMs = this.#msSince(this.#world.startedMs);
    this.#audience.ready(this.#cluster, leader, readyMs);
    const { onlooker } = this.#settings;
    if (onlooker !== undefined) {
      const { nodes } = this.#cluster;
      // Link to a node that stays alive, so that the page can be reloaded after the leader was
      // killed.
      const survivors = nodes.filter((node) => node !== leader);
      onlooker.invite(timelineOf(nodes, survivors[0]));
      await untilWatched(nodes, this.#world);
    }
    const { connect } = await import('@commitlog/client');
    const { servers, tls, deadlineMs } = this.#cluster.connection();
    const client = await connect({ servers, tls: tls!, deadline: `${deadlineMs}ms` });
    const log = client.log('default');
    try {
      await this.#beat(signal);
      const text = await this.#appendText(log);
      const identical = await this.#readBack(leader);
      await this.#beat(signal);
      requireGoing(signal);
      const { clock } = this.#world;
      const killLeader = () => this.#cluster.kill(leader.nodeId);
      const failover = await appendThrough(log, { killLeader, clock, signal });
      const writesPausedMs = Math.round(failover.pausedMs);
      this.#audience.killed(leader, await this.#leader(), writesPausedMs);
      const acknowledged = [...text, ...failover.acknowledged];
      const count = await countIn(log, acknowledged);
      const records = acknowledged.length;
      const outcome = { readyMs, records, identical, leaderKilled: leader.process.hasEnded, writesPausedMs, ...count };
      this.#audience.counted(outcome);
      await this.#beat(signal);
      if (this.#settings.isKept) await this.#restart(leader);
      return outcome;
    } finally {
      await client.close();
    }
  }

  async #appendText(log: LogHandle): Promise<Acknowledged[]> {
    const beganMs = this.#world.clock.monotonicMs();
    const { pieces, lines } = cutLines(this.#settings.text, recordBytesMax);
    const producer = log.producer();
    const appends: Promise<Position>[] = [];
    for (const value of pieces) {
      await producer.ready;
      appends.push(producer.append(value));
    }
    const places = await Promise.all(appends);
    await producer.close();
    this.#audience.appended(lines, this.#msSince(beganMs));
    return pieces.map((value, at) => ({ value, offset: places[at]!.offset }));
  }

  async #readBack(leader: LocalNode): Promise<boolean> {
    const beganMs = this.#world.clock.monotonicMs();
    const follower = this.#cluster.nodes.find((node) => node !== leader)!;
    const read = await readFrom(follower.address, this.#cluster.layout.tls('reader'));
    const isIdentical = read.equals(this.#settings.text);
    this.#audience.readBack(follower, isIdentical, this.#msSince(beganMs));
    return isIdentical;
  }

  async #restart(node: LocalNode): Promise<void> {
    const beganMs = this.#world.clock.monotonicMs();
    await this.#cluster.restart(node.nodeId);
    this.#audience.restarted(node, this.#msSince(beganMs));
  }

  async #beat(signal: AbortSignal): Promise<void> {
    if (this.#settings.onlooker !== undefined) await pause(beatMs, this.#world.clock, signal);
  }

  async #leader(): Promise<LocalNode> {
    const members = await this.#cluster.members();
    const { nodeId } = members.find(({ isLeader }) => isLeader)!;
    return this.#cluster.nodes.find((node) => node.nodeId === nodeId)!;
  }

  #msSince(beganMs: number): number {
    return Math.round(this.#world.clock.monotonicMs() - beganMs);
  }
}

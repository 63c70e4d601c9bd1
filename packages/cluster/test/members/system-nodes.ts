import { peerProtocol } from '@commitlog/api/peer';
import { type MemberId, MemoryNetwork, memberId, nodeOf, RaftHost } from '@commitlog/raft';
import { Wakeup } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import type { Identity } from '../../src/identity/data-directory.js';
import { decodeClusterState, encodeClusterState } from '../../src/members/cluster-state.js';
import { SystemGroup, type SystemGroupComponents, type SystemGroupInit } from '../../src/system/system-group.js';

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const clusterId = 'c'.repeat(32);
export const diskA: string = 'a'.repeat(32);
export const diskB: string = 'b'.repeat(32);
export const diskC: string = 'c'.repeat(32);
export const diskD: string = 'd'.repeat(32);

type Timing = Pick<SystemGroupInit['reconciler'], 'stableMs' | 'everyMs'>;

/** Nodes that share the state of a cluster, in virtual time. */
export class SystemNodes {
  readonly clock: SimulatedClock = new SimulatedClock();
  readonly network: MemoryNetwork = new MemoryNetwork({ clock: this.clock });
  readonly #random = new SeededRandom('founding');
  readonly #voters: readonly MemberId[];
  readonly #timing: Timing;
  readonly running: Map<string, SystemGroup> = new Map();
  /** The node that leads `default`. */
  leader = 'n1';
  metadata: string;

  constructor(voters: Record<string, string>, timing: Timing = { stableMs: 100, everyMs: 100 }) {
    this.#timing = timing;
    this.#voters = Object.entries(voters).map(([node, disk]) => memberId(node, disk));
    this.metadata = encodeClusterState({ clusterId, targetVoters: 3, removed: new Set(), protocol: peerProtocol.min });
  }

  get founders(): readonly MemberId[] | undefined {
    return decodeClusterState(this.metadata)!.system?.founders;
  }

  async start(nodeId: string, storageId: string): Promise<void> {
    const { clock } = this;
    const leads = (): boolean => this.leader === nodeId;
    const metadata = (): string => this.metadata;
    const configuration = { voters: this.#voters, outgoing: [], learners: [] };
    const log = {
      member: {
        get isLeader() {
          return leads();
        },
        status: { configuration: { configuration } },
      },
      get metadata() {
        return metadata();
      },
      changeMetadata: async (change: (current: string) => string) => {
        this.metadata = change(this.metadata);
      },
      confirm: async () => {},
    };
    let identity: Identity = {
      clusterId,
      clusterName: 'c',
      nodeId,
      storageId,
      state: 'whole',
      protocol: peerProtocol.min,
    };
    const directory = {
      systemPath: '/system',
      get identity() {
        return identity;
      },
      change: async (values: Partial<Identity>) => {
        identity = { ...identity, ...values };
      },
    };
    const host = new RaftHost({}, { clock, transport: this.network.transport(nodeId) });
    host.start();
    const known = (): MemberId[] =>
      [...this.running.values()].flatMap(({ opened }) => (opened === undefined ? [] : [opened.member.self]));
    const group = await SystemGroup.open(
      {
        identity,
        raft: { electionTimeoutMs: 500 },
        reconciler: { ...this.#timing, graceMs: 60_000, founding: {} },
      } as unknown as SystemGroupInit,
      {
        ...{ host, log, directory, clock, logger: silent, wakeup: new Wakeup({ clock }) },
        ...{ files: new SimulatedDisk().files, random: this.#random.fork(storageId) },
        peers: { of: (node: string) => this.running.get(node)?.opened },
        roster: {
          refresh: async () => {},
          known: () => new Map(known().map((member) => [nodeOf(member), { member, failedSinceMs: undefined }])),
        },
      } as unknown as SystemGroupComponents,
    );
    group.start();
    this.running.set(nodeId, group);
    await this.until(() => group.opened !== undefined);
  }

  /** The voters, as their leader sees them. */
  get voters(): readonly string[] {
    const leader = [...this.running.values()].find(({ isLeader }) => isLeader);
    return [...(leader?.opened?.member.status.configuration.configuration.voters ?? [])].sort();
  }

  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += 10) {
      this.clock.advance(10);
      for (let turn = 0; turn < 200; turn += 1) await Promise.resolve();
    }
  }

  /** Lets time pass until a promise is settled, and returns its result. */
  async result<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    await this.until(() => isSettled);
    return await promise;
  }

  async until(isDone: () => boolean): Promise<void> {
    for (let waitedMs = 0; waitedMs < 60_000; waitedMs += 10) {
      if (isDone()) return;
      await this.pass(10);
    }
    throw new Error('not within 60 virtual seconds');
  }
}

import type { Clock, SyncTiming } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import {
  type CommitHints,
  type Entry,
  type EntryFormat,
  type GroupInit,
  type MemberId,
  MemoryNetwork,
  MemoryStorage,
  memberId,
  type Problem,
  type RaftGroup,
  RaftHost,
  type RaftTransport,
  type StateMachine,
} from '../../src/index.js';

/** Runs everything that waits for promises only. */
export async function turns(count = 100): Promise<void> {
  for (let turn = 0; turn < count; turn++) await Promise.resolve();
}

/** A list of texts: the simplest machine that shows order and repetition. */
export class ListMachine implements StateMachine {
  texts: string[] = [];
  restores = 0;

  apply(entries: readonly Entry[]): void {
    for (const { data } of entries) this.texts.push(new TextDecoder().decode(data));
  }

  snapshot(): Uint8Array {
    return new TextEncoder().encode(JSON.stringify(this.texts));
  }

  restore(data: Uint8Array): void {
    this.restores += 1;
    this.texts = JSON.parse(new TextDecoder().decode(data)) as string[];
  }
}

interface RigMember {
  /** The group. Default: `g`. */
  readonly id?: string;
  readonly self: MemberId;
  readonly seed?: string;
  readonly storage: MemoryStorage;
  readonly machine: ListMachine;
}

/** Three members with drivers in one process, in virtual time. */
export class DriverRig {
  readonly clock: SimulatedClock = new SimulatedClock();
  readonly network: MemoryNetwork = new MemoryNetwork({ clock: this.clock });
  readonly members: MemberId[] = ['a', 'b', 'c'].map((node) => memberId(node, 'disk'));
  readonly storages: MemoryStorage[] = this.members.map(
    () => new MemoryStorage({ voters: this.members, learners: [] }),
  );
  machines: ListMachine[] = [];
  hosts: RaftHost[] = [];
  groups: RaftGroup[] = [];
  readonly failures: unknown[] = [];
  readonly problems: Problem[] = [];
  /** Called when a group has no work. */
  onIdle: (() => void) | undefined;
  /** Call them to tell all hosts that a sync has ended. */
  readonly syncWatchers: Set<(timing: SyncTiming) => void> = new Set();
  readonly #init: Partial<GroupInit>;
  readonly #components: { readonly format?: EntryFormat; readonly commits?: CommitHints };
  readonly #canSleep: boolean;

  /** @param components.canSleep whether groups without work sleep */
  constructor(
    init: Partial<GroupInit> = {},
    components: {
      readonly format?: EntryFormat;
      readonly commits?: CommitHints;
      readonly canSleep?: boolean;
    } = {},
  ) {
    const { canSleep = false, ...others } = components;
    this.#init = init;
    this.#components = others;
    this.#canSleep = canSleep;
  }

  async open(): Promise<this> {
    this.hosts = ['a', 'b', 'c'].map((node) => this.newHost(node));
    this.machines = this.members.map(() => new ListMachine());
    this.groups = await Promise.all(this.hosts.map((host, at) => this.openGroup(host, at)));
    for (const host of this.hosts) host.start();
    return this;
  }

  newHost(node: string): RaftHost {
    return new RaftHost(
      { electionTimeoutMs: this.#init.electionTimeoutMs ?? 300 },
      {
        clock: this.clockOf(node),
        transport: this.transportOf(node),
        files: {
          watchSyncs: (watcher) => {
            this.syncWatchers.add(watcher);
            return () => void this.syncWatchers.delete(watcher);
          },
        },
        ...(this.#canSleep && { sleep: { random: new SeededRandom(`start ${node}`) } }),
      },
    );
  }

  protected clockOf(_node: string): Clock {
    return this.clock;
  }

  protected transportOf(node: string): RaftTransport {
    return this.network.transport(node);
  }

  openGroup(host: RaftHost, at: number, id = 'g'): Promise<RaftGroup> {
    const storage = id === 'g' ? this.storages[at]! : new MemoryStorage({ voters: this.members, learners: [] });
    const machine = id === 'g' ? this.machines[at]! : new ListMachine();
    return this.openMember(host, { id, self: this.members[at]!, seed: `driver ${id} ${at}`, storage, machine });
  }

  openMember(host: RaftHost, { id = 'g', self, seed = self, storage, machine }: RigMember): Promise<RaftGroup> {
    return host.open(
      id,
      { self, electionTimeoutMs: 300, heartbeatMs: 100, ...this.#init },
      {
        ...this.#components,
        ...{ storage, machine },
        random: new SeededRandom(seed),
        onFailed: (error) => void this.failures.push(error),
        onProblem: (problem) => void this.problems.push(problem),
        onIdle: () => this.onIdle?.(),
      },
    );
  }

  /** Advances the time in small steps, and runs everything after each. */
  async pass(ms: number): Promise<void> {
    for (let gone = 0; gone < ms; gone += 10) {
      this.clock.advance(10);
      await turns();
    }
  }

  async until(what: string, isDone: () => boolean): Promise<void> {
    for (let waitedMs = 0; waitedMs < 20_000; waitedMs += 10) {
      if (isDone()) return;
      await this.pass(10);
    }
    throw new Error(`${what}: not within 20 virtual seconds`);
  }

  async leader(): Promise<RaftGroup> {
    await this.until('a leader', () => this.groups.some((group) => group.isLeader && group.status.commitIndex > 1));
    return this.groups.find((group) => group.isLeader)!;
  }

  async stop(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.stop()));
  }
}

export function text(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}

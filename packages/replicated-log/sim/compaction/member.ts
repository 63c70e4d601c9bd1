import { LogError } from '@commitlog/log';
import type { StateMachine } from '@commitlog/raft';
import { bufferOf } from '@commitlog/runtime';
import {
  DiskBudget,
  type ReplicatedLog,
  type ReplicatedLogComponents,
  ReplicatedLogError,
  type ReplicatedLogSettings,
} from '../../src/index.js';
import { decodeState } from '../../src/state/derived-state.js';
import { Member } from '../member.js';
import type { Checks } from './checked-read.js';
import { slowFiles } from './slow-files.js';

const checkMs = 250;

/** A node with a compacted log. It passes the entries that it applies to the model. */
export class CompactedMember extends Member {
  /** Counts bytes against the rate of this member's compactions. */
  #count: ((bytes: number) => void) | undefined;
  readonly #with: Checks;

  constructor(node: string, checks: Checks) {
    super(node, checks);
    this.#with = checks;
    this.wallAheadMs = checks.world.random.below(checks.plan.skewMsMax + 1);
  }

  get isCompacting(): boolean {
    const phase = this.log?.compactionStatus?.running?.phase;
    return phase === 'scanning' || phase === 'copying';
  }

  /** Keeps runs from copying for a while, as another log of the node would. */
  delayCopies(ms: number): void {
    const { bytesPerSecond } = this.#with.plan;
    // The copies of another log use up the rate, also if the run of this one has the turn.
    this.#count?.((bytesPerSecond * ms) / 1000);
  }

  override cutPower(): Promise<void> {
    if (this.isCompacting) this.sometimes.reached('compaction: a process ended during its run');
    return super.cutPower();
  }

  override kill(): Promise<void> {
    if (this.isCompacting) this.sometimes.reached('compaction: a process ended during its run');
    return super.kill();
  }

  protected override async openLog(
    settings: ReplicatedLogSettings,
    components: ReplicatedLogComponents,
  ): Promise<ReplicatedLog> {
    const { plan, world } = this.#with;
    const { host, clock, housekeeper, onRole } = components;
    const { bytesPerSecond, tightBytes } = plan;
    await housekeeper!.inTurn(
      { kind: 'compaction', bytesPerSecond },
      new AbortController().signal,
      async ({ count }) => {
        this.#count = count;
      },
    );
    const ask = async (node: string) =>
      node === 'c' && tightBytes !== undefined ? { freeBytes: tightBytes } : undefined;
    const open = host.open.bind(host);
    host.open = (id, init, parts) => open(id, init, { ...parts, machine: this.#watched(parts.machine) });
    // The catalog takes a while to confirm a policy.
    const isCurrent = () => new Promise<boolean>((resolve) => clock.after(world.random.below(60), () => resolve(true)));
    return await super.openLog(
      {
        ...settings,
        isCompacted: true,
        compaction: { ...plan.limits, bytesPerSecond },
        retention: { ...plan.retention, checkMs },
      },
      {
        ...components,
        files: slowFiles(components.files, plan.slowRate, { clock, random: world.random }),
        isRetentionCurrent: isCurrent,
        diskBudget: new DiskBudget({ clock, housekeeper, ask }),
        compaction: {
          policy: () => plan.policy,
          isCurrent,
          onRun: (outcome, error) => this.#ran(outcome, error),
        },
        onRole: (role, ...others) => {
          if (role !== 'leader' && this.isCompacting) {
            this.sometimes.reached('compaction: a leader lost its role during its run');
          }
          onRole?.(role, ...others);
        },
      },
    );
  }

  #watched(machine: StateMachine): StateMachine {
    return {
      ...machine,
      apply: (entries) => {
        for (const { data } of entries) this.#with.model.commit(bufferOf(data));
        return machine.apply(entries);
      },
      restore: (snapshot) => {
        const { history, start } = decodeState(bufferOf(snapshot));
        this.world.trace('restore', { node: this.node, start, generation: history?.generation });
        if (history !== undefined && this.log !== undefined) {
          this.sometimes.reached('compaction: a snapshot brought a history');
          if (this.wipes > 0) this.sometimes.reached('compaction: a wiped disk got a history');
        }
        return machine.restore!(snapshot);
      },
    };
  }

  #ran(outcome: string, error: unknown): void {
    this.world.trace('run', { node: this.node, outcome, error: error instanceof Error ? String(error) : error });
    if (outcome === 'done') return;
    const code = error instanceof ReplicatedLogError ? error.code : undefined;
    if (code === 'no-space') this.sometimes.reached('compaction: a run found the disk full');
    else if (error instanceof LogError && error.damage) this.sometimes.reached('compaction: a run met damage');
    // After a failed sync, the process ends.
    else if (!(error instanceof LogError && error.code === 'fenced')) {
      this.world.violated('runs fail only for damage or lack of space', `${this.node}: ${(error as Error).stack}`);
    }
  }
}

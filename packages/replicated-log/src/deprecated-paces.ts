/** The classes by which logs shared their background work up to release 0.3.0. */
// oxlint-disable typescript/no-deprecated -- released programs use them
import { inspect } from 'node:util';
import type { Clock } from '@commitlog/runtime';
import { ReplicatedLogError } from './errors.js';
import { Housekeeper } from './housekeeping/housekeeper.js';
import type { JobCost } from './housekeeping/job.js';
import { DiskBudget, type DiskBudgetComponents } from './space/disk-budget.js';
import type { DiskSpace } from './space/disk-space.js';

/** @deprecated Use `JobKind`. */
export type BackgroundKind = 'moving' | 'gathering' | 'cleaning' | 'erasing';

/** @deprecated Use `JobCost`. */
export type BackgroundCost = JobCost;

/** @deprecated Use `StepRequest`. */
export interface BackgroundRequest {
  readonly kind: BackgroundKind;
  readonly urgency?: number;
  readonly signal?: AbortSignal | undefined;
}

/** @deprecated Use `Housekeeper`. */
export class BackgroundBudget {
  /** @internal */
  housekeeper: Housekeeper;

  constructor({ clock, housekeeper }: { readonly clock: Clock; readonly housekeeper?: Housekeeper }) {
    this.housekeeper = housekeeper ?? new Housekeeper({ clock });
  }

  get costs(): Readonly<Record<BackgroundKind, BackgroundCost>> {
    const { costs } = this.housekeeper;
    const of = (kind: BackgroundKind): JobCost => costs.get(kind)!;
    return { moving: of('moving'), gathering: of('gathering'), cleaning: of('cleaning'), erasing: of('erasing') };
  }

  /** @param step returns the number of bytes that it has copied */
  run(request: BackgroundRequest, step: () => Promise<number>): Promise<void> {
    const { signal = new AbortController().signal } = request;
    return this.housekeeper.inTurn(request, signal, async (turn) => void turn.count(await step()));
  }
}

/** @deprecated Use `Housekeeper`. */
export class ScrubPace {
  /** @internal */
  housekeeper: Housekeeper | undefined;
}

/** @deprecated Use `Housekeeper`, and the setting `compaction.bytesPerSecond`. */
export class CompactionPace {
  /** @internal */
  housekeeper: Housekeeper | undefined;
  /** @internal */
  readonly bytesPerSecond: number;

  /** @throws ReplicatedLogError `invalid` unless the rate is above 0 */
  constructor({ bytesPerSecond = Number.POSITIVE_INFINITY }: { readonly bytesPerSecond?: number } = {}) {
    if (!(bytesPerSecond > 0)) {
      const message = `bytesPerSecond: expected a number above 0, got ${inspect(bytesPerSecond)}`;
      throw new ReplicatedLogError('invalid', message);
    }
    this.bytesPerSecond = bytesPerSecond;
  }
}

/** @deprecated Use `DiskBudgetComponents`. */
export interface CompactionSpaceComponents {
  readonly clock: Clock;
  readonly ask: NonNullable<DiskBudgetComponents['ask']>;
}

/** @deprecated Use `DiskBudget`. */
export class CompactionSpace {
  /** @internal */
  readonly diskBudget: DiskBudget;

  constructor({ clock, ask }: CompactionSpaceComponents) {
    this.diskBudget = new DiskBudget({ clock, ask });
  }

  answer(node: string, claimBytes: number, leftOutOf?: string): Promise<DiskSpace | undefined> {
    return this.diskBudget.answer(node, claimBytes, leftOutOf);
  }
}

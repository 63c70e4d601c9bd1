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

/** Who runs the background work of a log, and who knows its disk. */
export interface Owners {
  readonly housekeeper: Housekeeper;
  readonly diskBudget: DiskBudget;
}

type FreeBytesOn = (node: string) => Promise<number | undefined>;

export interface GivenOwners extends Partial<{ [Name in keyof Owners]: Owners[Name] | undefined }> {
  readonly clock: Clock;
  readonly budget?: BackgroundBudget | undefined;
  readonly scrubPace?: ScrubPace | undefined;
  readonly freeBytesOn?: FreeBytesOn | undefined;
  readonly compaction?:
    | { readonly pace?: CompactionPace; readonly space?: CompactionSpace; readonly freeBytesOn?: FreeBytesOn }
    | undefined;
}

/** The settings of a log, with the rate of its pace. */
export function compactionSettingsOf<Settings extends { readonly bytesPerSecond?: number }>(
  { compaction }: { readonly compaction?: Settings },
  given: GivenOwners['compaction'],
): Partial<Settings> {
  return { ...(given?.pace && { bytesPerSecond: given.pace.bytesPerSecond }), ...compaction } as Partial<Settings>;
}

/** Logs that were given the same pace share a housekeeper. Without any, a log has its own. */
export function ownersOf(given: GivenOwners): Owners {
  const { clock, budget, scrubPace, compaction, freeBytesOn = compaction?.freeBytesOn } = given;
  const paces = [budget, compaction?.pace, scrubPace].filter((pace) => pace !== undefined);
  const shared = paces.find((pace) => pace.housekeeper !== undefined)?.housekeeper;
  const housekeeper = given.housekeeper ?? shared ?? new Housekeeper({ clock });
  for (const pace of paces) pace.housekeeper ??= housekeeper;
  const ask = async (node: string): Promise<Partial<DiskSpace> | undefined> => {
    const freeBytes = await freeBytesOn?.(node);
    return freeBytes === undefined ? undefined : { freeBytes };
  };
  const diskBudget = given.diskBudget ?? compaction?.space?.diskBudget ?? new DiskBudget({ clock, housekeeper, ask });
  return { housekeeper, diskBudget };
}

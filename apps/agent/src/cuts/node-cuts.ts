import { ApiError } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import type { Broker, CatalogLog } from '@commitlog/broker';
import { Hold, type HoldComponents, type OwnedGroup } from './hold.js';

export interface NodeCutsComponents extends Pick<HoldComponents, 'clock'> {
  /** The Raft groups on this node, with the logs or carriers that they belong to. */
  readonly groups: () => Iterable<readonly [Pick<CatalogLog, 'id' | 'name' | 'isCarrier'>, OwnedGroup[1]]>;
  readonly holdAppends: Broker['holdAppends'];
}

/** A cut whose backup may still be copying. */
interface Cut {
  readonly subject: string;
  readonly concerns: (log: string) => boolean;
  /** The ids of the logs that are still to be copied. Default: all. */
  uncopied?: ReadonlySet<string>;
  /** By the monotonic clock. */
  untilMs: number;
  attempt?: { readonly number: number; readonly hold: Hold } | undefined;
}

/** How long a node remembers a cut after its last call. A killed backup cannot end it. */
const keptMs = 60_000;
/** For each subject. Its oldest cut makes room, whose backup may then need another one. */
const cutsMax = 8;
/** A compaction erases values, so no reader may delay it for longer, also not with many cuts. */
const postponedMsMax = 3_600_000;
const dayMs = 24 * 3_600_000;

/** This node's part in the cuts that any node takes. */
export class NodeCuts {
  readonly #with: NodeCutsComponents;
  readonly #cuts: Map<string, Cut> = new Map();
  /** Since when each compacted log or schedule was needed without a break, by its id. */
  readonly #neededSinceMs: Map<string, number> = new Map();

  constructor(components: NodeCutsComponents) {
    this.#with = components;
  }

  /** Whether a compaction or a schedule's trim could remove what a backup has yet to copy. */
  needs({ id, name }: Pick<CatalogLog, 'id' | 'name'>): boolean {
    this.#forgetOld();
    if (this.#cuts.values().some(({ concerns, uncopied }) => concerns(name) && (uncopied?.has(id) ?? true))) {
      return this.#nowMs - this.#neededSinceMs.getOrInsert(id, this.#nowMs) < postponedMsMax;
    }
    this.#neededSinceMs.delete(id);
    return false;
  }

  /** After a run of compaction or a schedule's trim, backups may postpone the next one. */
  noteRun({ id }: Pick<CatalogLog, 'id'>): void {
    this.#neededSinceMs.delete(id);
  }

  begin({ cutId, subject, hasAll, logs }: inspectionV1.BeginCutRequest): void {
    const names = new Set(logs);
    this.#forget(cutId);
    this.#forgetOld();
    // Nothing else removes the entry of a log that was deleted while its compaction waited.
    for (const [id, sinceMs] of this.#neededSinceMs) if (this.#nowMs - sinceMs > dayMs) this.#neededSinceMs.delete(id);
    const own = [...this.#cuts].filter(([, cut]) => cut.subject === subject);
    if (own.length >= cutsMax) this.#forget(own[0]![0]);
    this.#cuts.set(cutId, { subject, concerns: (log) => hasAll || names.has(log), untilMs: this.#nowMs + keptMs });
  }

  async hold({ cutId, attempt: number, holdMs }: inspectionV1.HoldAppendsRequest): Promise<void> {
    const cut = this.#cuts.get(cutId);
    if (cut === undefined) throw unknownCut();
    cut.attempt?.hold.end();
    const { groups, holdAppends, clock } = this.#with;
    const hold = new Hold(holdMs, {
      groups: () =>
        [...groups()].flatMap(([{ id, name, isCarrier }, group]) =>
          isCarrier || cut.concerns(name) ? [[id, group]] : [],
        ),
      pauseAppends: () => holdAppends(cut.concerns),
      clock,
    });
    cut.attempt = { number, hold };
    await hold.readEnds();
  }

  async release({ cutId, attempt }: inspectionV1.ReleaseAppendsRequest): ReturnType<Hold['release']> {
    const cut = this.#cuts.get(cutId);
    // A late request of an earlier attempt may have read the ends after the store was copied.
    if (cut?.attempt?.number !== attempt) throw unknownCut();
    const { hold } = cut.attempt;
    cut.attempt = undefined;
    return await hold.release();
  }

  /** Needs no permission, because it only ever frees logs of a cut. */
  keep({ cutId, logIds }: inspectionV1.KeepCutRequest): void {
    this.#forgetOld();
    const cut = this.#cuts.get(cutId);
    if (cut === undefined) return;
    cut.uncopied = cut.uncopied?.intersection(new Set(logIds)) ?? new Set(logIds);
    cut.untilMs = this.#nowMs + keptMs;
    if (cut.uncopied.size === 0) this.#forget(cutId);
  }

  get #nowMs(): number {
    return this.#with.clock.monotonicMs();
  }

  #forgetOld(): void {
    for (const [id, { untilMs }] of this.#cuts) if (untilMs <= this.#nowMs) this.#forget(id);
  }

  #forget(id: string): void {
    this.#cuts.get(id)?.attempt?.hold.end();
    this.#cuts.delete(id);
  }
}

function unknownCut(): ApiError {
  return new ApiError('UNAVAILABLE', 'this node does not know that attempt at a cut');
}

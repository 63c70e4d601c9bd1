import { ApiError } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import type { Broker, CatalogLog } from '@commitlog/broker';
import { Hold, type HoldComponents } from './hold.js';

export interface NodeCutsComponents extends Omit<HoldComponents, 'pauseAppends'> {
  readonly holdAppends: Broker['holdAppends'];
}

/** A cut whose backup may still be copying. */
interface Cut {
  readonly concerns: (log: string) => boolean;
  /** The ids of the logs that are still to be copied. Default: all. */
  uncopied?: ReadonlySet<string>;
  /** By the monotonic clock. */
  untilMs: number;
  attempt?: { readonly number: number; readonly hold: Hold } | undefined;
}

/** How long a node remembers a cut after its last call. A killed backup cannot end it. */
const keptMs = 60_000;
/** The oldest cut makes room. Its backup may then need another one. */
const cutsMax = 64;

/** This node's part in the cuts that any node takes. */
export class NodeCuts {
  readonly #with: NodeCutsComponents;
  readonly #cuts: Map<string, Cut> = new Map();

  constructor(components: NodeCutsComponents) {
    this.#with = components;
  }

  /** Whether a compaction could replace a value that a backup has yet to copy. */
  needs({ id, name }: Pick<CatalogLog, 'id' | 'name'>): boolean {
    this.#forgetOld();
    return this.#cuts.values().some(({ concerns, uncopied }) => concerns(name) && (uncopied?.has(id) ?? true));
  }

  begin({ cutId, hasAll, logs }: inspectionV1.BeginCutRequest): void {
    const names = new Set(logs);
    this.#forget(cutId);
    this.#cuts.set(cutId, { concerns: (log) => hasAll || names.has(log), untilMs: this.#nowMs + keptMs });
    this.#forgetOld();
  }

  async hold({ cutId, attempt: number, holdMs }: inspectionV1.HoldAppendsRequest): Promise<void> {
    const cut = this.#cuts.get(cutId);
    if (cut === undefined) throw unknownCut();
    cut.attempt?.hold.end();
    const hold = new Hold(holdMs, { ...this.#with, pauseAppends: () => this.#with.holdAppends(cut.concerns) });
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

  /** Never adds a log, because the caller's permissions were checked only at the beginning. */
  keep({ cutId, logIds }: inspectionV1.KeepCutRequest): void {
    this.#forgetOld();
    const cut = this.#cuts.get(cutId);
    if (cut === undefined) return;
    cut.uncopied = new Set(logIds);
    cut.untilMs = this.#nowMs + keptMs;
    if (logIds.length === 0) this.#forget(cutId);
  }

  get #nowMs(): number {
    return this.#with.clock.monotonicMs();
  }

  #forgetOld(): void {
    for (const [id, { untilMs }] of this.#cuts) {
      if (untilMs <= this.#nowMs || this.#cuts.size > cutsMax) this.#forget(id);
    }
  }

  #forget(id: string): void {
    this.#cuts.get(id)?.attempt?.hold.end();
    this.#cuts.delete(id);
  }
}

function unknownCut(): ApiError {
  return new ApiError('UNAVAILABLE', 'this node does not know that attempt at a cut');
}

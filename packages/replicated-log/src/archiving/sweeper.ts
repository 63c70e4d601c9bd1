import type { ArchiveComponents, GarbageNote } from '../archive/archive-types.js';
import type { LogState } from '../state/log-state.js';

export interface SweeperComponents {
  readonly state: LogState;
  readonly node: ArchiveComponents;
}

/**
 * Deletes the objects before the log's first offset, including those that no entry has named. It
 * notes that offset, and waits: a cluster on copies of these disks must have time to show itself.
 */
export class Sweeper {
  readonly #with: SweeperComponents;
  /** No object ends at or before this offset. */
  #sweptOffset = 0;
  #note: GarbageNote | undefined;

  constructor(components: SweeperComponents) {
    this.#with = components;
  }

  /** Call this regularly on the leader, one call at a time. */
  async run(signal: AbortSignal): Promise<void> {
    const { state, node } = this.#with;
    if (state.firstOffset <= this.#sweptOffset) return;
    this.#note ??= await this.#nextNote();
    const { offset, round } = this.#note;
    const mayDelete = (): Promise<boolean> => node.mayDelete(round);
    if (!(await mayDelete()) || !(await node.objects.deleteThrough(offset, mayDelete, signal))) return;
    this.#sweptOffset = offset;
    this.#note = undefined;
  }

  /** Continues the wait of an earlier leader, so that elections and restarts do not extend it. */
  async #nextNote(): Promise<GarbageNote> {
    const { state, node } = this.#with;
    const stored = await node.readNote();
    const offset = state.firstOffset;
    // Replicas that were restored from snapshots may have forgotten the trim of that note.
    const isPending = stored !== undefined && stored.offset > this.#sweptOffset && stored.offset <= offset;
    return isPending ? stored : await node.writeNote(offset);
  }
}

import type { ArchiveComponents } from '../archive/archive-types.js';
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
  /** The first offset, and the round of claims after it was read. */
  #note: { readonly offset: number; readonly round: number } | undefined;

  constructor(components: SweeperComponents) {
    this.#with = components;
  }

  /** Call this regularly on the leader, one call at a time. */
  async run(signal: AbortSignal): Promise<void> {
    const { state, node } = this.#with;
    if (this.#note === undefined) {
      const offset = state.firstOffset;
      if (offset > this.#sweptOffset) this.#note = { offset, round: await node.round() };
      return;
    }
    const { offset, round } = this.#note;
    const mayDelete = (): Promise<boolean> => node.mayDelete(round);
    if (!(await mayDelete()) || !(await node.objects.deleteThrough(offset, mayDelete, signal))) return;
    this.#sweptOffset = offset;
    this.#note = undefined;
  }
}

import { archiveFrom } from '../archive/archive-changes.js';
import type { ArchivedObject, ArchiveObjects } from '../archive/archive-types.js';
import type { LogState } from '../state/log-state.js';

/**
 * The objects of an archive, with the first index replaced by those of its children that are not
 * trimmed. It keeps these children, so that retention and the status never wait for the bucket.
 */
export class ServedObjects {
  readonly #state: LogState;
  readonly #objects: ArchiveObjects;
  /** One index of each level, by level. */
  readonly #opened: Map<number, { readonly id: string; readonly children: readonly ArchivedObject[] }> = new Map();

  constructor(state: LogState, objects: ArchiveObjects) {
    this.#state = state;
    this.#objects = objects;
  }

  /** The first one is an index only until `load` has read it. */
  get list(): readonly ArchivedObject[] {
    let { archive } = this.#state;
    while (archive !== undefined) {
      const [first, ...others] = archive.objects;
      const opened = first && this.#opened.get(first.level);
      if (opened === undefined || opened.id !== first?.id) return archive.objects;
      archive = archiveFrom(0, { ...archive, objects: [...opened.children, ...others] });
    }
    return [];
  }

  /** Reads the indexes above the first object with batches. */
  async load(signal: AbortSignal): Promise<void> {
    for (let [first] = this.list; first !== undefined && first.level > 0; [first] = this.list) {
      this.#opened.set(first.level, { id: first.id, children: await this.#objects.childrenOf(first, signal) });
    }
  }
}

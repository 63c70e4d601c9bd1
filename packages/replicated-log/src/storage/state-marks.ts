import type { Files } from '@commitlog/runtime';
import type { DerivedState } from '../state/derived-state.js';
import { readWhole, writeNew } from './side-file.js';

/**
 * Without its snapshot, a member would take `ARCHIVED` records for trimmed, and as leader delete
 * them. It would take the aborted records of `TRANSACTIONS` for plain ones, and serve them.
 */
export type StateMark = keyof typeof purposes;

/** What the snapshot does, as a part of a sentence. */
const purposes = {
  ARCHIVED: 'locates the archived records of the log',
  TRANSACTIONS: 'says which records of the log are aborted',
} as const;

/**
 * Empty files which say that a member cannot do without its snapshot. Each is durable before the
 * batches that the snapshot replaces leave the disk.
 */
export class StateMarks {
  readonly #directory: string;
  readonly #files: Files;

  constructor(directory: string, files: Files) {
    this.#directory = directory;
    this.#files = files;
  }

  async has(mark: StateMark): Promise<boolean> {
    return (await readWhole(this.#files, `${this.#directory}/${mark}`)) !== undefined;
  }

  /** Why the member needs its snapshot, for an error. `undefined` without a mark. */
  async purposeOfSnapshot(): Promise<string | undefined> {
    for (const [mark, purpose] of Object.entries(purposes)) if (await this.has(mark as StateMark)) return purpose;
    return undefined;
  }

  async set(mark: StateMark): Promise<void> {
    if (!(await this.has(mark))) await writeNew(this.#files, `${this.#directory}/${mark}`, []);
    // A killed process may have left the file without syncing its name.
    await this.#files.syncDirectory(this.#directory);
  }
}

/** The marks that the snapshot with a state needs. */
export function marksOf({ archive, transactions }: DerivedState): readonly StateMark[] {
  return [...(archive ? (['ARCHIVED'] as const) : []), ...(transactions ? (['TRANSACTIONS'] as const) : [])];
}

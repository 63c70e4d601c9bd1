import { type CompleteLog, openLog } from '@commitlog/log';
import { batchBytesMaxLargest } from '@commitlog/record';
import type { World } from '../world.js';
import type { Draft } from './drafts.js';

/** Maximum size of one write, in bytes. */
const groupBytesMax = 4 * 1024 * 1024;

/** Appends batches to the directory of one log in a backup, many in one write. */
export class BackupWriter {
  readonly log: CompleteLog;
  #draft: Draft | undefined;
  #isSettled = false;
  #group: Buffer[] = [];
  #groupBytes = 0;

  private constructor(log: CompleteLog, draft: Draft | undefined) {
    this.log = log;
    this.#draft = draft;
  }

  /**
   * @param draft where a new log is created. Default: in its directory
   * @throws LogError if the directory contains anything else, or is damaged
   */
  static async open(dir: string, world: Pick<World, 'files' | 'clock'>, draft?: Draft): Promise<BackupWriter> {
    const settings = { dir: draft?.dir ?? dir, batchBytesMax: batchBytesMaxLargest };
    return new BackupWriter(await openLog(settings, { ...world, files: draft?.files ?? world.files }), draft);
  }

  get isDraft(): boolean {
    return this.#draft !== undefined;
  }

  get hasUnwritten(): boolean {
    return this.#group.length > 0;
  }

  get nextIndex(): number {
    return this.log.tail.index + this.#group.length + 1;
  }

  /** @param batch stamped with {@link nextIndex} */
  async add(batch: Buffer): Promise<void> {
    this.#group.push(batch);
    this.#groupBytes += batch.length;
    if (this.#groupBytes >= groupBytesMax) await this.sync();
  }

  /** Writes and syncs everything that was added. */
  async sync(): Promise<void> {
    if (this.hasUnwritten) await this.log.appendStamped(this.takeUnwritten());
    if (this.#draft === undefined) return;
    await this.log.rest();
    await this.#draft.settle();
    this.#isSettled = true;
  }

  takeUnwritten(): Buffer[] {
    this.#groupBytes = 0;
    return this.#group.splice(0);
  }

  /** A draft gets its final name if it was synced and is usable. Otherwise it is removed. */
  async close({ isUsable }: { readonly isUsable: boolean }): Promise<void> {
    const draft = this.#draft;
    this.#draft = undefined;
    await this.log.close();
    await (isUsable && this.#isSettled ? draft?.publish() : draft?.discard());
  }
}

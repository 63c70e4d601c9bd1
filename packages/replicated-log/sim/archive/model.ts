import { baseOffsetOf, batchTypes, indexOf, nextOffsetOf, typeOf } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { controlRecordOf, type Trim } from '../../src/entries/control-batches.js';
import type { ArchivedObject, LogState } from '../../src/index.js';

/** What the committed entries say about an archived log, and the checks against that. */
export class Model {
  /** The committed batch of each offset. */
  readonly batchAt: Buffer[] = [];
  /** The content of the bucket. */
  readonly stored: Map<string, Buffer> = new Map();
  /** The objects that entries have added to the archive, by key. */
  readonly named: Map<string, ArchivedObject> = new Map();
  readonly #world: World;
  readonly #sometimes: Sometimes;
  readonly #trims = [{ index: 0, atMs: 0, firstOffset: 0 }];
  #lastIndex = 0;
  #startIndex = 0;

  constructor(world: World, sometimes: Sometimes) {
    this.#world = world;
    this.#sometimes = sometimes;
  }

  get firstOffset(): number {
    return this.#trims.at(-1)!.firstOffset;
  }

  get endOffset(): number {
    return this.batchAt.length;
  }

  firstOffsetAt(timeMs: number): number {
    return this.#trims.findLast(({ atMs }) => atMs <= timeMs)?.firstOffset ?? 0;
  }

  batchesOf({ firstOffset, nextOffset }: Pick<ArchivedObject, 'firstOffset' | 'nextOffset'>): Buffer[] {
    return [...new Set(this.batchAt.slice(firstOffset, nextOffset))];
  }

  /** Call this for each entry that any member applies. */
  commit(entry: Buffer): void {
    if (indexOf(entry) <= this.#lastIndex) return;
    this.#lastIndex = indexOf(entry);
    const record = controlRecordOf(entry);
    if (record?.kind === 'trim') this.#trim(record);
    if (typeOf(entry) !== batchTypes.data) return;
    const batch = Buffer.from(entry);
    for (let offset = baseOffsetOf(batch); offset < nextOffsetOf(batch); offset += 1) this.batchAt[offset] = batch;
  }

  checkState(node: string, { archive, start, applied, firstOffset }: LogState, indexObjects: number): void {
    const world = this.#world;
    const least = this.#trims.findLast(({ index }) => index <= applied.index)!.firstOffset;
    if (firstOffset < least || firstOffset > this.firstOffset) {
      const what = `${node} begins at ${firstOffset}, expected ${least} to ${this.firstOffset}`;
      world.violated('the log begins where its trims say', what);
    }
    if (start.index > this.#startIndex) {
      world.violated('an ignored entry has no effect', `${node} starts after ${start.index}, not ${this.#startIndex}`);
    }
    if (archive === undefined) return;
    const { objects } = archive;
    const ends = [Math.min(archive.firstOffset, objects[0]?.firstOffset ?? start.nextOffset)];
    ends.push(...objects.map(({ nextOffset }) => nextOffset));
    if (ends.at(-1) !== start.nextOffset || objects.some((object, at) => object.firstOffset !== ends[at])) {
      world.violated('the archive has no gap', `${node} has ${JSON.stringify(archive)} before ${start.nextOffset}`);
    }
    if (objects.some(({ level }, at) => objects[at + indexObjects]?.level === level)) {
      world.violated('the state is bounded', `${node} has the levels ${objects.map(({ level }) => level).join()}`);
    }
  }

  #trim({ start, cutOffset = 0, archive }: Trim): void {
    this.#world.trace('trim', { index: this.#lastIndex, start, cutOffset, archive });
    if (archive === undefined) {
      const firstOffset = Math.max(this.firstOffset, start.nextOffset, cutOffset);
      this.#trims.push({ index: this.#lastIndex, atMs: this.#world.nowMs, firstOffset });
    } else if (archive.fromIndex === this.#startIndex) {
      for (const object of archive.objects) if (object.nextOffset > this.firstOffset) this.#name(object);
    } else {
      this.#sometimes.reached('archive: an entry was ignored');
      return;
    }
    this.#startIndex = Math.max(this.#startIndex, start.index);
  }

  #name(object: ArchivedObject): void {
    const key = [...this.stored.keys()].find((each) => each.endsWith(object.id)) ?? '';
    this.named.set(key, object);
    if (object.level === 2) this.#sometimes.reached('archive: an index listed indexes');
    const content = this.stored.get(key);
    const expected = Buffer.concat(this.batchesOf(object));
    const isStored = content !== undefined && (object.level > 0 || content.subarray(-object.bytes).equals(expected));
    if (isStored && object.bytes === expected.length) return;
    this.#world.violated('an entry names only stored, committed batches', JSON.stringify(object));
  }
}

import { BucketError, ObjectScan, urlOf } from '@commitlog/bucket';
import { batchBytesMaxLargest, batches, indexOf } from '@commitlog/record';
import type { BackupBucket } from './backup-bucket.js';
import { type CopyObject, endOfObjects, type ListedCopy } from './bucket-list.js';
import { isPage } from './keys.js';
import { readPage } from './pages.js';

/** Called once for each damaged object or lost page, after its intact entries. It may throw. */
export type OnDamage = (object: CopyObject, error: BucketError) => void | Promise<void>;

/** A copy of which a reader may need only the later records. */
export interface WantedCopy extends ListedCopy {
  /** The objects that end before this offset are not downloaded. Default: 0. */
  readonly fromOffset?: number | undefined;
}

/** Reads copies. Its read-ahead continues into the next copies, because most logs are small. */
export class CopyReader {
  readonly #backup: BackupBucket;
  readonly #scan: ObjectScan;
  readonly #positions: ReadonlyMap<string, number>;

  /** @param copies in the order in which they will probably be read */
  constructor(copies: readonly WantedCopy[], backup: BackupBucket) {
    const objects = copies.flatMap((copy) =>
      copy.objects.filter((object) => isWanted(object, copy) && !isPage(object.key)),
    );
    this.#backup = backup;
    this.#scan = new ObjectScan(backup.bucket, objects, {
      signal: backup.signal,
      aheadBytes: backup.limits.transferBytes,
    });
    this.#positions = new Map(objects.map(({ key }, position) => [key, position]));
  }

  /** @throws BucketError if a request fails. An outage is never damage */
  async *entriesOf(copy: WantedCopy, onDamage: OnDamage): AsyncGenerator<Buffer, void> {
    for (const [at, object] of copy.objects.entries()) {
      if (!isWanted(object, copy)) continue;
      const before = endOfObjects(copy, at);
      if (isPage(object.key)) {
        const objects = await readPage(object.key, this.#backup);
        if (objects instanceof BucketError) await onDamage(object, objects);
        else yield* readCopy({ start: before, objects, fromOffset: copy.fromOffset }, onDamage, this.#backup);
        continue;
      }
      const errors: BucketError[] = [];
      let unread = object.end.index - before.index;
      const slices = this.#scan.read(this.#positions.get(object.key)!, { onDamage: (error) => errors.push(error) });
      for await (const slice of slices) {
        for (const entry of batches(slice, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
          // After the loss of a list, objects may overlap or leave gaps.
          if (indexOf(entry) <= before.index) continue;
          unread -= 1;
          yield entry;
        }
      }
      if (errors.length > 0 || unread > 0) await onDamage(object, errors[0] ?? this.#gapBefore(object));
    }
  }

  close(): void {
    this.#scan.close();
  }

  #gapBefore({ key }: CopyObject): BucketError {
    return new BucketError('damaged', urlOf(this.#backup.bucket, key), 'the records before this object are missing');
  }
}

/** The objects of a compacted log all end at offset 0. */
function isWanted({ end }: CopyObject, { fromOffset = 0 }: WantedCopy): boolean {
  return end.nextOffset === 0 || end.nextOffset > fromOffset;
}

/** The intact entries of one copy. */
export async function* readCopy(
  copy: WantedCopy,
  onDamage: OnDamage,
  backup: BackupBucket,
): AsyncGenerator<Buffer, void> {
  const reader = new CopyReader([copy], backup);
  try {
    yield* reader.entriesOf(copy, onDamage);
  } finally {
    reader.close();
  }
}

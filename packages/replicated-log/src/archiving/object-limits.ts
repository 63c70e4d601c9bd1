/** Where objects end, and when they get an index. A leader and a restore follow the same rules. */
import type { Buffer } from 'node:buffer';
import { appendTimeOf } from '@commitlog/record';
import type { ArchivedObject, ArchiveLimits } from '../archive/archive-types.js';

/** Retention removes whole objects, so it is late by up to this time. */
export const objectSpanMsMax: number = 24 * 3_600_000;

export function withDefaults(limits: ArchiveLimits = {}): Required<ArchiveLimits> {
  const { objectBytes = 16 * 1024 * 1024, indexObjects = 64, entryObjects = 8 } = limits;
  return { objectBytes, indexObjects, entryObjects };
}

/** Like `add`, but also refuses a later batch that exceeds the object's size or span of time. */
export function limited(add: (batch: Buffer) => boolean, objectBytes: number): (batch: Buffer) => boolean {
  let bytes = 0;
  let firstTime = 0;
  return (batch) => {
    if (bytes === 0) firstTime = appendTimeOf(batch);
    else if (bytes + batch.length > objectBytes || appendTimeOf(batch) - firstTime > objectSpanMsMax) return false;
    bytes += batch.length;
    return add(batch);
  };
}

/**
 * The objects that fill an index, if there are enough of one level. They are the last ones, because
 * no object is added before they are replaced, and levels never rise along the list.
 */
export function dueForIndex(
  objects: readonly ArchivedObject[],
  indexObjects: number,
): readonly ArchivedObject[] | undefined {
  const last = objects.filter(({ level }) => level === objects.at(-1)!.level);
  return last.length < indexObjects ? undefined : last;
}

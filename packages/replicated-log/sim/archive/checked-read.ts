import { appendTimeOf, baseOffsetOf, batches, nextOffsetOf } from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';
import { type ReadFrom, type ReadOptions, ReplicatedLogError, type ServedLog } from '../../src/index.js';
import type { Store } from './store.js';

/**
 * Reads to the end, and compares the first record, each byte and each refusal with the model.
 *
 * @param pauseMs maximum pause after a slice, in which the log may be archived or trimmed
 */
export async function checkedRead(log: ServedLog, options: ReadOptions, store: Store, pauseMs = 0): Promise<void> {
  const { world, model, sometimes } = store;
  const violated = (invariant: string, what: string): void =>
    world.violated(invariant, `${log.member.self}, from ${JSON.stringify(options.from)}: ${what}`);
  const { endOffset } = log;
  let trimmedTo = log.firstOffset;
  let next: number | undefined;
  /** No later record may come next. */
  const latest = (): number => next ?? Math.max(model.firstOffset, wantedOffset(options.from, store));
  try {
    for await (const { bytes, firstOffset, nextOffset } of log.read(options)) {
      if (firstOffset > latest() || firstOffset < (next ?? 0)) violated('no gaps', `${firstOffset}, not ${latest()}`);
      if (baseOffsetOf(bytes) < trimmedTo) violated('a trim takes effect', `${baseOffsetOf(bytes)} was served`);
      for (const batch of batches(bytes)) {
        const original = model.batchAt[nextOffsetOf(batch) - 1]!;
        if (batch.equals(original) || batch.equals(batchWithin(original, baseOffsetOf(batch)))) continue;
        violated('original bytes', `the batch at ${baseOffsetOf(batch)} differs`);
      }
      next = nextOffset;
      const wasLocal = next >= log.firstLocalOffset;
      if (pauseMs > 0) await world.wait(pauseMs);
      trimmedTo = log.firstOffset;
      if (wasLocal && next < log.firstLocalOffset) sometimes.reached('archive: a reader was overtaken');
    }
    if (latest() < endOffset) violated('a read reaches the end', `it ended at ${next}, not at ${endOffset}`);
  } catch (error) {
    const wanted = next ?? wantedOffset(options.from, store, endOffset);
    const isCalledTrimmed = error instanceof ReplicatedLogError && error.code === 'out-of-range';
    if (isCalledTrimmed && wanted >= model.firstOffset) violated('only trimmed records are refused', error.message);
    throw error;
  }
}

/** Where a read would begin if nothing was trimmed. */
function wantedOffset(from: ReadFrom, { model }: Store, endOffset = model.endOffset): number {
  if (typeof from === 'string') return from === 'start' ? 0 : endOffset;
  if ('offset' in from) return from.offset;
  if ('last' in from) return Math.max(0, endOffset - from.last);
  return model.batchAt.findLastIndex((batch) => appendTimeOf(batch) < from.time) + 1;
}

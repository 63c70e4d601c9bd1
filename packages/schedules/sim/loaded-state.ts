import { baseOffsetOf, countOf, isBlank, records } from '@commitlog/record';
import { sizeOf } from '../src/changes.js';
import { noteOf } from '../src/notes.js';
import { firstStateOf } from '../src/replay.js';
import { abortedRecordBytes, Schedule } from '../src/schedule.js';
import { tokenOf } from './ledger.js';
import type { ModelLog } from './model-log.js';
import type { World } from './world.js';

const invariant = 'a loaded state equals the live one';

/** Compares what a successor would load with the state of a scheduler that has seen all records. */
export class LoadedState {
  readonly #log: ModelLog;
  readonly #world: World;
  readonly #live = new Schedule();

  constructor(log: ModelLog, world: World) {
    this.#log = log;
    this.#world = world;
  }

  /** It waits for no timer, so the log does not change meanwhile. */
  async check(firstOffset: number): Promise<void> {
    const log = this.#log;
    const live = this.#live;
    const read = async function* (offset: number): AsyncGenerator<{ bytes: Buffer }> {
      for (const bytes of log.stableFrom(offset)) yield { bytes };
    };
    const loaded = await firstStateOf({ firstOffset, read }, async () => {});
    for (const schedule of [live, loaded]) {
      for (const batch of log.stableFrom(schedule.nextOffset)) schedule.apply(batch);
    }
    const [expected, found] = [this.#describe(live), this.#describe(loaded)];
    const different = [...expected.symmetricDifference(found)];
    if (different.length > 0) this.#world.violate(invariant, `from ${firstOffset}, only one has ${different[0]}`);
    if ([...live.entries()].some(({ offset }) => offset < log.firstOffset)) {
      this.#world.violate('no needed record is trimmed', `the log begins at ${log.firstOffset}`);
    }
    const storedBytes = storedBytesOf(log, loaded.snapshotOffset);
    if (loaded.liveBytes + loaded.garbageBytes > storedBytes) {
      this.#world.violate('no record is counted twice', `the log has only ${storedBytes} bytes`);
    }
  }

  #describe(schedule: Schedule): Set<string> {
    const entries = [...schedule.byDue()].map(({ id, origin, dueMs, recurrence, offset }) => {
      const batch = this.#log.batches[this.#log.indexAt(offset)]!;
      const { value } = [...records(batch)][offset - baseOffsetOf(batch)]!;
      return JSON.stringify({ id, origin, dueMs, recurrence, value: tokenOf(value) });
    });
    return new Set([...entries, `the round ${schedule.round?.id}`, `the snapshot ${schedule.snapshotOffset}`]);
  }
}

/** The size of the records from an offset on, as a scheduler counts it. */
export function storedBytesOf(log: ModelLog, offset: number): number {
  const batches = log.stableFrom(offset);
  const aborted = batches.reduce((sum, batch) => sum + (isBlank(batch) ? countOf(batch) : 0), 0);
  const stored = batches.flatMap((batch) => [...records(batch)]);
  return stored.reduce((sum, record) => sum + sizeOf(record, record.headers), aborted * abortedRecordBytes);
}

/** Whether a log has copies that the end of their snapshot does not follow. */
export function hasInterruptedSnapshot(log: ModelLog): boolean {
  const notes = log.batches.flatMap((batch) => [...records(batch)].slice(0, 1).map((one) => noteOf(one, one.headers)));
  const complete = new Set(notes.map((note) => note?.kind === 'snapshot' && note.at));
  return notes.some((note) => note?.kind === 'copy' && !complete.has(note.at));
}

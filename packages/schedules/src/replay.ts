import { batchBytesMaxLargest, batches, nextOffsetOf, records } from '@commitlog/record';
import type { ScheduleLog, Slices } from './logs.js';
import { noteOf } from './notes.js';
import { Schedule } from './schedule.js';

/** The batches of a read that have records from an offset on. */
export function* batchesFrom(offset: number, bytes: Buffer): Generator<Buffer, void, undefined> {
  for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
    if (nextOffsetOf(batch) > offset) yield batch;
  }
}

/**
 * The state from which a schedule log can be replayed. A log that was trimmed has a complete
 * snapshot of an offset that it still stores, usually at its start.
 *
 * @throws Error if there is none
 */
export async function firstStateOf(
  log: Pick<ScheduleLog, 'firstOffset' | 'read'>,
  pause: () => Promise<void>,
): Promise<Schedule> {
  const { firstOffset } = log;
  if (firstOffset === 0) return new Schedule();
  const loaded = await firstSnapshotIn(log.read(firstOffset), firstOffset, pause);
  if (loaded !== undefined) return loaded;
  throw new Error(`its records begin at offset ${firstOffset} without a snapshot: restore the log from a backup`);
}

async function firstSnapshotIn(
  slices: Slices,
  firstOffset: number,
  pause: () => Promise<void>,
): Promise<Schedule | undefined> {
  let schedule: Schedule | undefined;
  for await (const { bytes } of slices) {
    for (const batch of batchesFrom(firstOffset, bytes)) {
      for (const record of records(batch)) {
        const { headers } = record;
        const note = noteOf(record, headers);
        // A batch has only one kind of record.
        if ((note?.kind !== 'copy' && note?.kind !== 'snapshot') || note.at < firstOffset) break;
        // The earlier snapshot was interrupted.
        if (schedule?.nextOffset !== note.at) schedule = new Schedule(note.at);
        if (note.kind === 'copy') schedule.load(note, record, headers);
        else return Object.assign(schedule, { round: note.round });
      }
    }
    await pause();
  }
  return undefined;
}

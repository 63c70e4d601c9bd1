/** What the nodes, the console and the command line must agree on about archives. */
import { parseQuantity, quantityText, timeUnits } from '@commitlog/runtime';

export interface ArchiveSizes {
  readonly bytes: number;
  readonly backlogBytes: number;
}

/** The lowest age at which records can be archived. */
export const archiveAfterMsMin = 1000;

/** Describes the texts that {@link parseArchiveAge} accepts, for error messages. */
export const archiveAgeSyntax = 'an age of at least 1s, such as 2d, or off';

/** @returns the age in ms, or `undefined` if the text is invalid */
export function parseArchiveAge(text: string): number | 'off' | undefined {
  if (text === 'off') return text;
  const ms = parseQuantity(text, timeUnits);
  return ms !== undefined && Number.isSafeInteger(ms) && ms >= archiveAfterMsMin ? ms : undefined;
}

/**
 * Says why a retention defeats an archive, if it does. Users of Kafka's `local.retention.ms` expect
 * that retention limits only the disks.
 */
export function archiveConflict(maxAgeMs?: number | bigint, afterMs?: number | bigint): string | undefined {
  if (maxAgeMs === undefined || afterMs === undefined || maxAgeMs > afterMs) return undefined;
  const [maxAge, after] = [maxAgeMs, afterMs].map((ms) => quantityText(Number(ms), timeUnits));
  return `a retention of ${maxAge} deletes the records before they are archived, which is after ${after}. Retention applies to the archive too: make it longer, archive earlier, or turn the archive off`;
}

export function sumArchives(archives: readonly ArchiveSizes[]): ArchiveSizes {
  const sum = (field: keyof ArchiveSizes): number => archives.reduce((total, each) => total + each[field], 0);
  return { bytes: sum('bytes'), backlogBytes: sum('backlogBytes') };
}

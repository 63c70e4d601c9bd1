/** What the nodes, the console and the command line must agree on about archives. */
import { parseQuantity, timeUnits } from '@commitlog/runtime';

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

export function sumArchives(archives: readonly ArchiveSizes[]): ArchiveSizes {
  const sum = (field: keyof ArchiveSizes): number => archives.reduce((total, each) => total + each[field], 0);
  return { bytes: sum('bytes'), backlogBytes: sum('backlogBytes') };
}

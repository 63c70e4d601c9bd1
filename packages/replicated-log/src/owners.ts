// oxlint-disable typescript/no-deprecated -- released programs pass the older classes
import type { Clock } from '@commitlog/runtime';
import type { BackgroundBudget, CompactionPace, CompactionSpace, ScrubPace } from './deprecated-paces.js';
import { Housekeeper } from './housekeeping/housekeeper.js';
import { DiskBudget } from './space/disk-budget.js';
import type { DiskSpace } from './space/disk-space.js';

/** Who runs the background work of a log, and who knows its disk. */
export interface Owners {
  readonly housekeeper: Housekeeper;
  readonly diskBudget: DiskBudget;
}

type FreeBytesOn = (node: string) => Promise<number | undefined>;

export interface GivenOwners extends Partial<{ [Name in keyof Owners]: Owners[Name] | undefined }> {
  readonly clock: Clock;
  readonly budget?: BackgroundBudget | undefined;
  readonly scrubPace?: ScrubPace | undefined;
  readonly freeBytesOn?: FreeBytesOn | undefined;
  readonly compaction?:
    | { readonly pace?: CompactionPace; readonly space?: CompactionSpace; readonly freeBytesOn?: FreeBytesOn }
    | undefined;
}

/** The settings of a log, with the rate of its pace. */
export function compactionSettingsOf<Settings extends { readonly bytesPerSecond?: number }>(
  { compaction }: { readonly compaction?: Settings },
  given: GivenOwners['compaction'],
): Partial<Settings> {
  return { ...(given?.pace && { bytesPerSecond: given.pace.bytesPerSecond }), ...compaction } as Partial<Settings>;
}

/** Logs that were given the same pace share a housekeeper. Without any, a log has its own. */
export function ownersOf(given: GivenOwners): Owners {
  const { clock, budget, scrubPace, compaction, freeBytesOn = compaction?.freeBytesOn } = given;
  // That of compaction comes first, because two runs at a time could take the same space.
  const paces = [compaction?.pace, scrubPace, budget].filter((pace) => pace !== undefined);
  const shared = paces.find((pace) => pace.housekeeper !== undefined)?.housekeeper;
  const housekeeper = given.housekeeper ?? shared ?? new Housekeeper({ clock });
  for (const pace of paces) pace.housekeeper ??= housekeeper;
  const ask = async (node: string): Promise<Partial<DiskSpace> | undefined> => {
    const freeBytes = await freeBytesOn?.(node);
    return freeBytes === undefined ? undefined : { freeBytes };
  };
  const diskBudget = given.diskBudget ?? compaction?.space?.diskBudget ?? new DiskBudget({ clock, housekeeper, ask });
  return { housekeeper, diskBudget };
}

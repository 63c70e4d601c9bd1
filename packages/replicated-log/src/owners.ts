import type { Clock } from '@commitlog/runtime';
import { Housekeeper } from './housekeeping/housekeeper.js';
import { DiskBudget } from './space/disk-budget.js';

/** Who runs the background work of a log, and who knows its disk. */
export interface Owners {
  readonly housekeeper: Housekeeper;
  readonly diskBudget: DiskBudget;
}

export interface GivenOwners {
  readonly clock: Clock;
  readonly housekeeper?: Housekeeper | undefined;
  readonly diskBudget?: DiskBudget | undefined;
}

/** Creates the owners that were not given. */
export function ownersOf({
  clock,
  housekeeper = new Housekeeper({ clock }),
  diskBudget = new DiskBudget({ clock, housekeeper }),
}: GivenOwners): Owners {
  return { housekeeper, diskBudget };
}

import type { Clock, Files, Random } from '@commitlog/runtime';

/** What backups and restores use of the machine. */
export interface BackupComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
}

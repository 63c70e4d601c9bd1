import type { Logger } from '@commitlog/runtime';
import type { Group } from '../state/group.js';
import type { HeldReport, MemberReport } from '../state/member.js';
import { storedBytesOf } from '../state/progress.js';
import { shareOf } from '../state/shares.js';

export interface ProgressRoomComponents {
  readonly rounds: { hasRoomForProgress(bytes: number): Promise<boolean> };
  readonly logger: Logger;
}

/** Progress grows and shrinks all the time, so room is claimed in steps of this size. */
const claimBytes = 256 * 1024;
/** About the size of a kept job in the store, or of its note. */
const jobBytes = 150;

/**
 * Keeps the progress of members within the groups' share of the store. A claim may count all keys,
 * which must not delay a lease. So it runs in the background, and decides on later reports.
 */
export class ProgressRoom {
  readonly #with: ProgressRoomComponents;
  /** The growth since the last claim. A new coordinator claims at once. */
  #unclaimedBytes: number = claimBytes;
  #isClaiming = false;
  #isFull = false;

  constructor(components: ProgressRoomComponents) {
    this.#with = components;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /**
   * The report without the progress that does not fit. Progress that does not grow always fits.
   * Kept jobs are only counted, because their lanes must stay busy.
   */
  admit(group: Group, report: MemberReport): MemberReport {
    if (report.held.every(({ progress, keptJobs }) => progress === undefined && !keptJobs?.length)) return report;
    const held = report.held.map((each) =>
      this.#fits(group, report.id, each) ? each : { ...each, progress: undefined },
    );
    return { ...report, held };
  }

  #fits(group: Group, member: string, { log, epoch, progress, keptJobs = [] }: HeldReport): boolean {
    const stored = shareOf(group.cursors.get(log), member);
    if (stored?.epoch !== epoch) return true;
    const grownBytes =
      storedBytesOf(progress ?? stored.progress) - storedBytesOf(stored.progress) + jobBytes * keptJobs.length;
    const fits = grownBytes <= 0 || !this.#isFull;
    if (fits) this.#unclaimedBytes = Math.max(0, this.#unclaimedBytes + grownBytes);
    if ((!fits || this.#unclaimedBytes > claimBytes) && !this.#isClaiming) void this.#claim();
    return fits;
  }

  async #claim(): Promise<void> {
    const { rounds, logger } = this.#with;
    const bytes = Math.max(claimBytes, this.#unclaimedBytes);
    this.#unclaimedBytes = 0;
    this.#isClaiming = true;
    // If the store does not answer, the next report claims again.
    const hasRoom = await rounds.hasRoomForProgress(bytes).catch(() => undefined);
    this.#isClaiming = false;
    if (hasRoom === undefined) {
      this.#unclaimedBytes += bytes;
      return;
    }
    if (!hasRoom && !this.#isFull) {
      const message =
        'the cluster has no room for the progress of consumers, so a handover may repeat records: delete unused groups with `commitlog group delete GROUP`';
      logger.warn({}, message);
    }
    this.#isFull = !hasRoom;
  }
}

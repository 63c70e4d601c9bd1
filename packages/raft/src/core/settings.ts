import type { MemberId } from './member.js';

/** Settings of one member. All members should use the same times. */
export interface CoreSettings {
  readonly self: MemberId;
  /**
   * A follower that hears no leader campaigns after this time or up to half as much longer, chosen
   * at random; without pre-vote, up to twice as long (§5.2). If the connections to the leader
   * close, it campaigns at once. While the leader's node is alive, it may wait five times as long
   * (`patience.ts`).
   */
  readonly electionTimeoutMs: number;
  /** Much shorter than the election timeout, so that some heartbeats may be lost. */
  readonly heartbeatMs: number;
  /**
   * A leader whose oldest write takes longer than this hands over, although it still sends
   * heartbeats (hashicorp/raft 503). A write waits for the previous sync and then for its own, so
   * set more than twice the time of a slow sync. It waits longer while other writes of its node
   * end, or while the other voters are as slow (`patience.ts`).
   */
  readonly diskStallMs: number;
  /** Ask the other members before campaigning (thesis §9.6). */
  readonly isPreVoteOn: boolean;
  /** Maximum size of the entries in one append message. A single larger entry is sent alone. */
  readonly appendBytesMax: number;
  readonly appendEntriesMax: number;
  /**
   * Maximum number of unacknowledged appends to one follower. One that gets entries from the disk
   * may have twice as many.
   */
  readonly inflightCountMax: number;
  readonly inflightBytesMax: number;
  /**
   * Proposals are refused while more than this waits for commit or for the leader's own disk. A
   * single proposal is never too large.
   */
  readonly uncommittedBytesMax: number;
  /**
   * Proposals are refused while a voter that still stores entries has fallen behind by more than
   * this. A voter that is down or hangs delays nothing. Default: 256 MiB, from
   * `defaultSettings`. A core that is created without this setting has no limit.
   */
  readonly lagBytesMax?: number;
  /**
   * Maximum rate at which a learner receives old entries, in addition to the rate at which the log
   * grows. Default: no limit.
   */
  readonly copyBytesPerSecond?: number;
  /**
   * Maximum size of entries in memory that are on disk and applied, but missing on a follower.
   * Entries that all members have are removed.
   */
  readonly cacheBytesMax: number;
  readonly snapshotChunkBytes: number;
  /** Reads that no leader confirms within this time are refused. */
  readonly readTimeoutMs: number;
  /** Maximum number of waiting reads at one member. */
  readonly readsMax: number;
}

export const defaultSettings: Omit<CoreSettings, 'self'> = {
  electionTimeoutMs: 1000,
  heartbeatMs: 100,
  diskStallMs: 1000,
  isPreVoteOn: true,
  appendBytesMax: 1024 * 1024,
  appendEntriesMax: 4096,
  inflightCountMax: 64,
  inflightBytesMax: 8 * 1024 * 1024,
  uncommittedBytesMax: 64 * 1024 * 1024,
  lagBytesMax: 256 * 1024 * 1024,
  cacheBytesMax: 16 * 1024 * 1024,
  snapshotChunkBytes: 256 * 1024,
  readTimeoutMs: 5000,
  readsMax: 65536,
};

/** @throws RangeError that names the first invalid setting */
export function checkSettings(settings: CoreSettings): void {
  const examples: Record<string, unknown> = { ...defaultSettings, copyBytesPerSecond: 1 };
  for (const [name, value] of Object.entries(settings)) {
    // Text, as from an environment variable, would be concatenated with times instead of added.
    if (name in examples && value !== undefined && typeof value !== typeof examples[name]) {
      throw new RangeError(`${name} must be a ${typeof examples[name]}, got the ${typeof value} ${value}`);
    }
    if (typeof value === 'number' && !(Number.isFinite(value) && value > 0)) {
      throw new RangeError(`${name} must be a number above 0, got ${value}`);
    }
  }
  if (settings.heartbeatMs * 2 > settings.electionTimeoutMs) {
    throw new RangeError(
      `electionTimeoutMs must be at least twice heartbeatMs, got ${settings.electionTimeoutMs} and ${settings.heartbeatMs}`,
    );
  }
}

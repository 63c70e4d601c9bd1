import type { RetentionPolicy } from '@commitlog/log';
import { tombstoneMsDefault } from '@commitlog/record';
import type { CompactionPolicy, ReplicatedLogSettings } from '@commitlog/replicated-log';
import type { CatalogLog } from '../records/catalog-types.js';
import type { CarriedIndex } from './carried-index.js';

/** A carrier frees space in whole segments, and saves the state of all its logs with each. */
export const carrierSegmentBytesMax: number = 16 * 1024 * 1024;
/** After a run, the rest of the first segment is copied, so that replaced values leave the disk. */
const compactedSegmentBytesMax = 16 * 1024 * 1024;
const defaultCompaction: CompactionPolicy = { minAgeMs: 0, tombstoneMs: tombstoneMsDefault };

/**
 * The settings that all replicas of a log have in common.
 *
 * @param shared the settings of all logs of the node
 */
export function replicaSettings(
  log: CatalogLog,
  shared: Partial<ReplicatedLogSettings>,
  carried: Pick<CarriedIndex, 'get'>,
): Omit<ReplicatedLogSettings, 'node' | 'dir'> {
  return {
    ...shared,
    ...(log.isCarrier && carrierSettings(shared, carried)),
    ...(log.settings.compaction && compactedSettings(shared)),
    ...(log.stream?.fork && { firstOffset: log.stream.fork.offset }),
    ...log.restoredStart,
    id: log.group,
    retention: { ...shared.retention, ...retentionOf(log) },
    // Clients name a log, and a new one may get the name.
    producerIds: 'random',
  };
}

/** Deleted logs keep all records, because they may be undeleted. */
export function retentionOf({ state, settings, isCarrier }: CatalogLog): RetentionPolicy {
  // A carrier keeps only the segments that its logs need.
  if (isCarrier) return { bytesMax: 0 };
  const { maxAgeMs, maxBytes } = settings.retention;
  if (state === 'deleted' || state === 'purged') return {};
  return {
    ...(maxAgeMs !== undefined && { ageMsMax: maxAgeMs }),
    ...(maxBytes !== undefined && { bytesMax: maxBytes }),
  };
}

/** Whether a log has this policy. */
export function hasRetention(log: CatalogLog, { ageMsMax, bytesMax }: RetentionPolicy): boolean {
  const own = retentionOf(log);
  return own.ageMsMax === ageMsMax && own.bytesMax === bytesMax;
}

/** `undefined` for a log without compaction, and for a deleted one, which may be undeleted. */
export function compactionOf({ state, settings: { compaction } }: CatalogLog): CompactionPolicy | undefined {
  return compaction === undefined || state !== 'active' ? undefined : { ...defaultCompaction, ...compaction };
}

/** Whether a log has this policy. */
export function hasCompaction(log: CatalogLog, { minAgeMs, tombstoneMs }: CompactionPolicy): boolean {
  const own = compactionOf(log);
  return own?.minAgeMs === minAgeMs && own.tombstoneMs === tombstoneMs;
}

function compactedSettings({
  segmentBytes = compactedSegmentBytesMax,
}: Partial<ReplicatedLogSettings>): Partial<ReplicatedLogSettings> {
  return { isCompacted: true, segmentBytes: Math.min(segmentBytes, compactedSegmentBytesMax) };
}

function carrierSettings(
  { segmentBytes = carrierSegmentBytesMax }: Partial<ReplicatedLogSettings>,
  carried: Pick<CarriedIndex, 'get'>,
): Partial<ReplicatedLogSettings> {
  return {
    carriesLogs: true,
    segmentBytes: Math.min(segmentBytes, carrierSegmentBytesMax),
    carriedRetention: (id) => {
      const log = carried.get(id);
      return log === undefined ? {} : retentionOf(log);
    },
  };
}

/**
 * A replicated commit log: Raft on the segmented log.
 *
 * ```ts
 * const log = await ReplicatedLog.open(
 *   { id: 'drinks', node: 'a', dir: './data', founders },
 *   { host, files, clock, random },
 * );
 * const producer = await log.openProducer();
 * const batch = encodeBatch([{ value: Buffer.from('tea') }], { ...producer, baseSequence: 0 });
 * const { baseOffset } = await log.append(batch);
 * const from = { offset: baseOffset };
 * for await (const { value } of log.records({ from })) console.log(`${value}`);
 * ```
 *
 * @packageDocumentation
 */
export { isNoSpace } from '@commitlog/log';
export { AppendChain } from './append/append-chain.js';
export type { AppendResult } from './append/in-flight.js';
export type {
  Archive,
  ArchiveComponents,
  ArchivedObject,
  ArchiveObjects,
  ArchiveStatus,
  CheckedObject,
  GarbageNote,
} from './archive/archive-types.js';
export type { FrozenLog, MovedLog } from './carried/move-source.js';
export type { CarrierUsage, CleaningSettings } from './cleaning/carrier-cleaner.js';
export type {
  CompactionComponents,
  CompactionProgress,
  CompactionSettings,
  CompactionStatus,
} from './compaction/compactor.js';
export type { ExpiredTombstones } from './compaction/needed-tombstones.js';
export type { CompactionPolicy } from './compaction/run.js';
export { type MoveSettings, MoveWriter, moveLog } from './copies/moved-log.js';
export { RestoredCarrier, type RestoredRecords, type RestoreSettings, restoreLog } from './copies/restored-log.js';
export {
  readStoredCarried,
  type StoredCarriedLog,
  StoredCarrier,
  type StoredCarrierSettings,
  storedCarriedLogs,
} from './copies/stored-carrier.js';
export {
  type SavedRanges,
  type StoredCopy,
  type StoredEnd,
  type StoredExtent,
  type StoredHistory,
  savedHistory,
  savedRanges,
  storedCopy,
  storedExtent,
} from './copies/stored-log.js';
export { closedMember, continueAlone, type SurvivingEnds, type SurvivorSettings } from './copies/survivor.js';
export { BatchFormat, type BatchFormatComponents } from './entries/batch-format.js';
export type { CompactionRun } from './entries/switch-batch.js';
export { ReplicatedLogError, type ReplicatedLogErrorCode, type ReplicatedLogErrorFields } from './errors.js';
export { Housekeeper, type HousekeeperComponents } from './housekeeping/housekeeper.js';
export type { JobCost, JobFailure, JobKind, StepRequest, Turn } from './housekeeping/job.js';
export { NodeArchive } from './objects/node-archive.js';
export { archivedBatches } from './objects/stored-archive.js';
export { ownersOf } from './owners.js';
export { encodeRequest, type LogRequest, type RequestChange, type RequestProducer } from './producers/log-request.js';
export { batchesMax as producerBatchesMax } from './producers/producer-window.js';
export { randomProducerId } from './producers/self-registration.js';
export type { DataSlice } from './read/data-slices.js';
export { findLastRecords } from './read/last-records.js';
export { lineageOf, parseLineage } from './read/lineage.js';
export type { ReadFrom, ReadOptions } from './read/read.js';
export { ReplicatedLog } from './replicated-log.js';
export type { ProducerExpirySettings } from './retention/producer-expiry.js';
export type { RetentionSettings } from './retention/retention.js';
export type { LogDescription, TrimOptions } from './serving/administration.js';
export type { CarriedLog } from './serving/carried-log.js';
export type { LogMoves } from './serving/carried-replica.js';
export type { CarriedSize } from './serving/carrier.js';
export { restoredAheadMsMax } from './serving/restoration.js';
export type {
  AppendOptions,
  Member,
  OpenedProducer,
  OpenProducerOptions,
  RecentProducer,
  RequestResult,
  ServedLog,
} from './serving/served-log.js';
export type { ReplicatedLogComponents, ReplicatedLogSettings } from './settings.js';
export { DiskBudget, type DiskBudgetComponents } from './space/disk-budget.js';
export type { DiskForecast, DiskOutlook, DiskPlace } from './space/disk-forecast.js';
export type { DiskSpace } from './space/disk-space.js';
export { type DerivedState, decodeState, encodeState, stateFrom } from './state/derived-state.js';
export type { LogEnd } from './state/log-end.js';
export type { LogState } from './state/log-state.js';
export { type TimeRange, TimeRanges } from './state/time-ranges.js';
export { storedConfiguration } from './storage/configurations.js';
export { memberIdBytesMax } from './storage/founding.js';
export { logMachine } from './storage/log-machine.js';
export { LogStorage, type LogStorageComponents, type LogStorageSettings } from './storage/log-storage.js';
export { Reserve, type ReserveOptions } from './storage/reserve.js';
export type { ScrubProblem, ScrubProgress, ScrubSettings } from './storage/scrub.js';
export { SideFile } from './storage/side-file.js';
export { type Snapshot, SnapshotFile } from './storage/snapshot-file.js';
export { mayContain } from './storage/term-runs.js';
export type { Marker, OpenTransaction, OutcomeOfOverdue, Transaction } from './transactions/marker.js';
export { randomSdkId, type Uncommitted } from './transactions/visibility.js';

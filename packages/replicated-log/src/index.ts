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
export type { LogDescription } from './administration.js';
export { AppendTurns } from './append-turns.js';
export { BatchFormat, type BatchFormatComponents } from './batch-format.js';
export type { CarriedLog, LogMoves } from './carried-log.js';
export { storedConfiguration } from './configurations.js';
export type {
  /** @deprecated use `DataSlice` */
  DataSlice as Batches,
  DataSlice,
} from './data-slices.js';
export { type DerivedState, decodeState, encodeState, stateFrom } from './derived-state.js';
export { ReplicatedLogError, type ReplicatedLogErrorCode, type ReplicatedLogErrorFields } from './errors.js';
export { memberIdBytesMax } from './founding.js';
export type { AppendResult } from './in-flight.js';
export { logMachine } from './log-machine.js';
export { encodeRequest, type LogRequest, type RequestChange, type RequestProducer } from './log-request.js';
export type { LogState } from './log-state.js';
export { LogStorage, type LogStorageComponents, type LogStorageSettings } from './log-storage.js';
export type { FrozenLog, MovedLog } from './move-source.js';
export { type MoveSettings, moveLog } from './moved-log.js';
export { producersMaxDefault } from './producer-table.js';
export { batchesMax as producerBatchesMax } from './producer-window.js';
export type { ReadFrom, ReadOptions } from './reader.js';
export {
  type CarriedSize,
  ReplicatedLog,
  type ReplicatedLogComponents,
  type ReplicatedLogSettings,
} from './replicated-log.js';
export { Reserve, type ReserveOptions } from './reserve.js';
export { RestoredCarrier, type RestoredRecords, type RestoreSettings, restoreLog } from './restored-log.js';
export type { RetentionSettings } from './retention.js';
export { ScrubPace, type ScrubProblem, type ScrubProgress, type ScrubSettings } from './scrub.js';
export type {
  AppendOptions,
  Member,
  OpenedProducer,
  OpenProducerOptions,
  RequestResult,
  ServedLog,
} from './served-log.js';
export { SideFile } from './side-file.js';
export { type Snapshot, SnapshotFile } from './snapshot-file.js';
export {
  isStoredClosed,
  readStoredCarried,
  type StoredCarriedLog,
  StoredCarrier,
  type StoredCarrierSettings,
  type StoredCopy,
  type StoredEnd,
  type StoredExtent,
  storedCarriedLogs,
  storedCopy,
  storedExtent,
} from './stored-log.js';
export { continueAlone, type SurvivingEnds, type SurvivorSettings } from './survivor.js';
export { mayContain } from './term-runs.js';

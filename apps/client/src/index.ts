/**
 * The client SDK of Commitlog for Node.js. It appends each record exactly once and reads records
 * back without gaps or duplicates.
 *
 * ```ts
 * const tls = { ca: 'ca.crt', cert: 'me.crt', key: 'me.key' };
 * await using client = await connect({ servers: 'n1.example:7654', tls, codec: text() });
 * const log = client.log('default');
 * const { offset } = await log.append('hello');
 * for await (const record of log.read({ from: { offset } })) console.log(record.value);
 * ```
 *
 * @packageDocumentation
 */
export type { Cluster, ClusterServer } from './cluster/directory.js';
export type { CommitlogErrorCode } from './error-table.js';
/** @internal For `commitlog errors`. */
export { sdkErrorTable } from './error-table.js';
export {
  type AppendOutcome,
  type ArchiveProblem,
  CommitlogError,
  type CommitlogErrorValues,
} from './errors.js';
export { connect } from './node/connect.js';
export { bytes, type Codec, json, text } from './public/codec.js';
export type {
  Commitlog,
  DeleteOptions,
  FoundRecord,
  GetOptions,
  KeyedAppendOptions,
  LogHandle,
  LookupOptions,
  PartitionedLog,
} from './public/commitlog.js';
export type {
  BatchOptions,
  Concurrency,
  ConsumedLog,
  ConsumedRecord,
  ConsumeFrom,
  Consumer,
  ConsumerCallbacks,
  FailedRecord,
  RetryBackoff,
  TransformTarget,
  WorkerSettings,
} from './public/consumer.js';
export type { Duration } from './public/duration.js';
export type {
  GroupDetails,
  GroupLogDescription,
  GroupMemberDescription,
  GroupSubscription,
  GroupSummary,
  Groups,
  JobPosition,
  JobsOptions,
  LogWait,
  MovedCursor,
  PauseOptions,
  RecordFailure,
  ReplayOptions,
  ReplayStep,
  ResetOptions,
  WaitingJob,
} from './public/groups.js';
export type { HandlerContext, Output, OutputRecord, TransformOutput } from './public/handler.js';
/** @internal */
export type {
  AdoptOptions,
  Archive,
  ArchiveSettings,
  CompactedLog,
  Compaction,
  CompactionRun,
  CompactionSettings,
  CompactionStatus,
  CompactOptions,
  CreatedLog,
  CutEnd,
  DeletedLog,
  ForkOptions,
  ListOptions,
  LogChange,
  LogDescription,
  LogDetails,
  LogFork,
  LogPartition,
  LogSettings,
  LogState,
  Logs,
  NameOptions,
  NewLogSettings,
  PartitionedLogSettings,
  PartitionHash,
  Retention,
} from './public/logs.js';
export type { KeyedRecord, PartitionedProducer, Producer, ProducerSettings } from './public/producer.js';
export type { Quota, QuotaKind, QuotaList, Quotas, ThrottledSubject } from './public/quotas.js';
export type {
  InPartition,
  PartitionedReading,
  PartitionedReadOptions,
  ReadFrom,
  Reading,
  ReadOptions,
} from './public/reading.js';
export type {
  AppendBatchOptions,
  Appended,
  AppendedBatch,
  AppendOptions,
  BatchPlace,
  HeadersInput,
  LogRecord,
  NewRecord,
  Position,
  RecordBatch,
  RecordOptions,
  Tombstone,
} from './public/record.js';
export type {
  Cancellation,
  ScheduledRecord,
  ScheduleEntry,
  ScheduleOptions,
  SchedulesOptions,
  ScheduleTiming,
} from './public/schedules.js';
export type { Compression, ConnectSettings, TlsSettings } from './public/settings.js';
export type { Table, TableChange, TableOptions } from './public/table.js';
export type { Token, TokenAction, TokenSettings } from './public/tokens.js';
export type {
  BlockingTransaction,
  TransactionListOptions,
  TransactionOptions,
  TransactionPart,
  TransactionState,
  TransactionSummary,
  Transactions,
  TransactOutput,
} from './public/transactions.js';
export { giveUp, type RetryTime, retryLater } from './public/verdicts.js';

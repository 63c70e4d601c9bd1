/**
 * The client SDK of Commitlog for Node.js. It appends each record exactly once and reads records
 * back without gaps or duplicates.
 *
 * ```ts
 * const tls = { ca: 'ca.crt', cert: 'me.crt', key: 'me.key' };
 * await using log = await connect({ servers: 'n1.example:7654', tls, codec: text() });
 * const { offset } = await log.append('hello');
 * for await (const record of log.read({ from: { offset } })) console.log(record.value);
 * ```
 *
 * @packageDocumentation
 */
export type { Cluster, ClusterServer } from './cluster/directory.js';
export { bytes, type Codec, json, text } from './codec.js';
export type {
  Commitlog,
  DeleteOptions,
  GetOptions,
  KeyedAppendOptions,
  PartitionedLog,
} from './commitlog.js';
export type { Duration } from './duration.js';
export { type AppendOutcome, CommitlogError, type CommitlogErrorCode, type CommitlogErrorValues } from './errors.js';
export type { FailedRecord } from './group/attempts.js';
export type {
  ConsumedLog,
  ConsumeFrom,
  Consumer,
  ConsumerCallbacks,
  ConsumerSettings,
  TransformTarget,
} from './group/consumer.js';
export type { ConsumedRecord } from './group/iteration.js';
export type {
  GroupDetails,
  GroupLogDescription,
  GroupMemberDescription,
  GroupSubscription,
  GroupSummary,
  Groups,
  MovedCursor,
  ReplayOptions,
  ReplayStep,
  ResetOptions,
} from './groups.js';
export type { HandlerContext, Output, OutputRecord, TransformOutput } from './handler.js';
export type {
  AdoptOptions,
  CompactedLog,
  Compaction,
  CompactionRun,
  CompactionSettings,
  CompactionStatus,
  CompactOptions,
  DeletedLog,
  ListOptions,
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
} from './logs.js';
export { connect } from './node/connect.js';
export type { Producer, ProducerSettings } from './producer.js';
export type {
  InPartition,
  PartitionedReading,
  PartitionedReadOptions,
  ReadFrom,
  Reading,
  ReadOptions,
} from './reading.js';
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
} from './record.js';
export type { Compression, ConnectSettings, TlsSettings } from './settings.js';
export type { Table, TableChange, TableOptions } from './table/table.js';
export type { Token, TokenAction, TokenSettings } from './tokens.js';

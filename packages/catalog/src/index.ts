/**
 * The catalog of logs: their names and settings, and the nodes that store them.
 *
 * @packageDocumentation
 */
export { SystemCatalog } from './catalog.js';
export type { Nodes } from './placement/placement.js';
export { Placer } from './placer.js';
export type { Quota, RateKind } from './quotas/quota-rules.js';
export { CatalogError, type CatalogErrorCode } from './records/catalog-error.js';
export type {
  Catalog,
  CatalogEntry,
  CatalogLog,
  CatalogReplica,
  KeyPlacement,
  LogArchive,
  LogCompaction,
  LogFork,
  LogInBackup,
  LogPartition,
  LogPurpose,
  LogSettings,
  LogStream,
  OpenedPartitions,
  PartitionedCatalog,
  PartitionedEntry,
  PartitionedLog,
  WantedGrowth,
  WantedPartitions,
  WantedRestore,
} from './records/catalog-types.js';
export { NodeLogs } from './replicas/node-logs.js';
export type * from './signature-types.js';

import type { DeleteOptions, GetOptions, LookupOptions } from './commitlog.js';
import type { BatchOptions, ConsumerCallbacks, RetryBackoff, TransformTarget, WorkerSettings } from './consumer.js';
import type { Groups, JobsOptions, PauseOptions, ReplayOptions, ResetOptions } from './groups.js';
import type {
  AdoptOptions,
  CompactOptions,
  ForkOptions,
  ListOptions,
  LogChange,
  LogSettings,
  Logs,
  NewLogSettings,
  PartitionedLogSettings,
} from './logs.js';
import type { ProducerSettings } from './producer.js';
import type { PartitionedReadOptions, ReadOptions } from './reading.js';
import type { AppendBatchOptions, AppendOptions, RecordOptions } from './record.js';
import type { ScheduleOptions, SchedulesOptions, ScheduleTiming } from './schedules.js';
import type { ConnectSettings } from './settings.js';
import type { Table, TableOptions } from './table.js';
import type { TokenSettings } from './tokens.js';
import type { TransactionListOptions, TransactionOptions } from './transactions.js';

/**
 * How the value of an option is checked. `value`: by the call itself. `hidden`: a flag that only
 * our own programs set, so messages do not offer it. A table: an object must have those options.
 */
export type OptionKind = 'value' | 'flag' | 'hidden' | 'callback' | 'signal' | OptionTable;

export interface OptionTable {
  readonly [name: string]: OptionKind;
}

/** Makes the compiler check that a table has exactly the options of a type. */
type TableOf<Options> = Readonly<Record<keyof Extract<Options, object>, OptionKind>>;

const record: TableOf<RecordOptions> = { key: 'value', headers: 'value', producerTimeMs: 'value' };
const appendBatch: TableOf<AppendBatchOptions> = { expectedOffset: 'value', signal: 'signal' };
const timing: TableOf<ScheduleTiming> = { id: 'value', after: 'value', at: 'value', cron: 'value', timeZone: 'value' };
const position: OptionTable = { offset: 'value', time: 'value' };
const retry: TableOf<RetryBackoff> = { first: 'value', max: 'value' };

const logSettings: TableOf<LogSettings> = {
  replicas: 'value',
  retention: { maxAge: 'value', maxAgeMs: 'value', maxBytes: 'value' } satisfies TableOf<LogSettings['retention']>,
  compact: {
    minAge: 'value',
    minAgeMs: 'value',
    tombstoneAge: 'value',
    tombstoneMs: 'value',
    enable: 'flag',
  } satisfies TableOf<LogSettings['compact']>,
  archive: { after: 'value', afterMs: 'value' } satisfies TableOf<LogSettings['archive']>,
};

const partitionedSettings: TableOf<PartitionedLogSettings> = {
  ...logSettings,
  contentType: 'value',
  hash: 'value',
  force: 'flag',
};

const anyRead: TableOf<Omit<PartitionedReadOptions, 'offsets' | 'lineages'>> = {
  from: 'value',
  cursor: 'value',
  onSkipped: 'callback',
  follow: 'flag',
  untilClosed: 'flag',
  limit: 'value',
  consistency: 'value',
  signal: 'signal',
};

interface OptionsByCall {
  readonly connect: ConnectSettings;
  readonly log: Pick<TableOptions<unknown>, 'codec'>;
  readonly append: AppendOptions;
  readonly appendBatch: AppendBatchOptions;
  readonly delete: DeleteOptions;
  readonly schedule: ScheduleOptions;
  readonly 'record.schedule': ScheduleTiming;
  readonly cancel: Pick<ScheduleOptions, 'signal'>;
  readonly schedules: SchedulesOptions;
  readonly transaction: TransactionOptions;
  readonly producer: ProducerSettings;
  readonly 'producer.append': RecordOptions;
  readonly 'producer.write': RecordOptions;
  readonly 'producer.appendBatch': object;
  readonly read: ReadOptions;
  readonly get: GetOptions;
  readonly lookup: LookupOptions<unknown>;
  readonly partitioned: PartitionedLogSettings;
  readonly 'partitioned.read': PartitionedReadOptions;
  readonly consumer: WorkerSettings<unknown>;
  readonly run: object;
  readonly runBatches: BatchOptions;
  readonly transform: TransformTarget<unknown>;
  readonly transact: object;
  readonly table: TableOptions<unknown>;
  readonly 'table.changes': Parameters<Table<unknown>['changes']>[0];
  readonly 'table.set': object;
  readonly 'table.delete': object;
  readonly 'logs.create': NewLogSettings;
  readonly 'logs.fork': ForkOptions;
  readonly 'logs.close': object;
  readonly 'logs.change': LogChange;
  readonly 'logs.compact': CompactOptions;
  readonly 'logs.adopt': AdoptOptions;
  readonly 'logs.list': ListOptions;
  readonly 'logs.trim': Parameters<Logs['trim']>[1];
  readonly 'logs.delete': object;
  readonly 'logs.purge': Parameters<Logs['purge']>[1];
  readonly 'logs.undelete': Parameters<Logs['undelete']>[1];
  readonly 'logs.createToken': TokenSettings;
  readonly 'groups.list': Parameters<Groups['list']>[0];
  readonly 'groups.describe': Parameters<Groups['describe']>[1];
  readonly 'groups.jobs': JobsOptions;
  readonly 'groups.pause': PauseOptions;
  readonly 'groups.resume': PauseOptions;
  readonly 'groups.reset': ResetOptions;
  readonly 'groups.replay': ReplayOptions;
  readonly 'groups.delete': object;
  readonly 'transactions.list': TransactionListOptions;
}

export type Call = keyof OptionsByCall;

/** The options of each call of the SDK. */
export const optionTables: { readonly [Name in Call]: TableOf<OptionsByCall[Name]> } = {
  connect: {
    servers: 'value',
    tls: { ca: 'value', cert: 'value', key: 'value' } satisfies TableOf<ConnectSettings['tls']>,
    insecure: 'flag',
    deadline: 'value',
    lazy: 'flag',
    pendingBytesMax: 'value',
    compression: 'value',
    traceHeaders: 'flag',
    zone: 'value',
    codec: 'value',
  },
  log: { codec: 'value' },
  append: { ...record, ...appendBatch },
  appendBatch,
  delete: { headers: 'value', producerTimeMs: 'value', ...appendBatch },
  schedule: { ...timing, key: 'value', headers: 'value', signal: 'signal' },
  'record.schedule': timing,
  cancel: { signal: 'signal' },
  schedules: { id: 'value', signal: 'signal' },
  transaction: { signal: 'signal' },
  producer: { name: 'value', settle: 'value' },
  'producer.append': record,
  'producer.write': record,
  'producer.appendBatch': {},
  read: {
    ...anyRead,
    atLeast: 'value',
    forkSource: 'flag',
    logId: 'value',
    withStubs: 'hidden',
    withBlanks: 'hidden',
    undecoded: 'hidden',
    endsAtStableEnd: 'hidden',
  },
  get: { signal: 'signal', forkSource: 'flag', logId: 'value' },
  lookup: { codec: 'value', maxBytes: 'value', signal: 'signal' },
  partitioned: partitionedSettings,
  'partitioned.read': { ...anyRead, offsets: 'value', lineages: 'value' },
  consumer: {
    group: 'value',
    logs: 'value',
    codec: 'value',
    from: position,
    concurrency: {
      by: 'value',
      running: 'value',
      unfinished: 'value',
      rate: 'value',
      shared: 'flag',
    } satisfies TableOf<WorkerSettings<unknown>['concurrency']>,
    maxHandlers: 'value',
    delay: 'value',
    prefetchBytes: 'value',
    maxAttempts: 'value',
    slowHandler: 'value',
    handlerTimeout: 'value',
    closeTimeout: 'value',
    retry,
    deadLetterLog: 'value',
    readsDeadLetters: 'flag',
    on: {
      assigned: 'callback',
      revoked: 'callback',
      skipped: 'callback',
      progress: 'callback',
      retry: 'callback',
      deadLetter: 'callback',
      error: 'callback',
    } satisfies TableOf<ConsumerCallbacks>,
  },
  run: {},
  runBatches: { maxRecords: 'value', maxBytes: 'value', maxWait: 'value' },
  transform: { to: 'value', toId: 'value', codec: 'value' },
  transact: {},
  table: { codec: 'value', maxBytes: 'value', signal: 'signal' },
  'table.changes': { signal: 'signal' },
  'table.set': {},
  'table.delete': {},
  'logs.create': { ...partitionedSettings, partitions: 'value', ttl: 'value', ifMissing: 'flag' },
  'logs.fork': { before: 'value', ttl: 'value' },
  'logs.close': {},
  'logs.change': {
    ...logSettings,
    contentType: 'value',
    ttl: 'value',
    partitions: 'value',
    unordered: 'flag',
    keyPlacement: 'value',
    dryRun: 'hidden',
  },
  'logs.compact': { signal: 'signal', onProgress: 'callback' },
  'logs.adopt': { partitions: 'value', hash: 'value' },
  'logs.list': { prefix: 'value', deleted: 'flag', forkSources: 'flag', partitioned: 'flag', sizes: 'flag' },
  'logs.trim': { before: 'value' },
  'logs.delete': {},
  'logs.purge': { id: 'value' },
  'logs.undelete': { as: 'value', force: 'flag' },
  'logs.createToken': { logs: 'value', allow: 'value', groups: 'value', adminGroups: 'value', ttl: 'value' },
  'groups.list': { prefix: 'value' },
  'groups.describe': { lag: 'flag' },
  'groups.jobs': { logs: 'value' },
  'groups.pause': { logs: 'value' },
  'groups.resume': { logs: 'value' },
  'groups.reset': { to: position, logs: 'value', dryRun: 'flag' },
  'groups.replay': { logs: 'value', toSource: 'flag', onWaiting: 'callback' },
  'groups.delete': {},
  'transactions.list': { log: 'value', all: 'flag' },
};

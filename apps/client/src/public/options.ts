/** The options of every call, with one row for each. */
import { invalidCall } from '../failures.js';
import type { DeleteOptions, GetOptions, LookupOptions } from './commitlog.js';
import type {
  BatchOptions,
  Concurrency,
  ConsumeFrom,
  ConsumerCallbacks,
  ConsumerSettings,
  TransformTarget,
} from './consumer.js';
import { msOf } from './duration.js';
import type { Groups, JobsOptions, ReplayOptions, ResetOptions } from './groups.js';
import type {
  AdoptOptions,
  CompactOptions,
  ListOptions,
  LogChange,
  LogSettings,
  Logs,
  NewLogSettings,
  PartitionedLogSettings,
} from './logs.js';
import {
  abortSignal,
  type Backoff,
  backoff,
  boolean,
  count,
  duration,
  kindOf,
  logName,
  partitionCount,
  partitionHash,
  producerName,
  readStart,
  wholeNumber,
} from './option-kinds.js';
import { type Option, OptionTable, type OptionTableSettings, type OptionWarnings } from './option-table.js';
import type { ProducerSettings } from './producer.js';
import type { PartitionedReadOptions, ReadOptions } from './reading.js';
import type { AppendOptions, Position, RecordOptions } from './record.js';
import type { Compression, ConnectSettings, TlsSettings } from './settings.js';
import type { Table, TableOptions } from './table.js';
import type { TokenSettings } from './tokens.js';
import type { TransactionListOptions, TransactionOptions } from './transactions.js';

interface OptionsOf {
  readonly connect: ConnectSettings;
  readonly append: AppendOptions;
  readonly appendBatch: AppendOptions;
  readonly delete: DeleteOptions;
  readonly transaction: TransactionOptions;
  readonly producer: ProducerSettings;
  readonly 'producer.append': RecordOptions;
  readonly 'producer.write': RecordOptions;
  readonly read: ReadOptions & PartitionedReadOptions;
  readonly get: GetOptions;
  readonly log: Pick<TableOptions<unknown>, 'codec'>;
  readonly lookup: LookupOptions<unknown>;
  readonly consumer: ConsumerSettings<unknown>;
  readonly runBatches: BatchOptions;
  readonly transform: TransformTarget<unknown>;
  readonly partitioned: PartitionedLogSettings;
  readonly table: TableOptions<unknown>;
  readonly 'table.changes': Parameters<Table<unknown>['changes']>[0];
  readonly 'table.set': object;
  readonly 'table.delete': object;
  readonly 'logs.delete': object;
  readonly 'logs.create': NewLogSettings;
  readonly 'logs.change': LogChange;
  readonly 'logs.compact': CompactOptions;
  readonly 'logs.adopt': AdoptOptions;
  readonly 'logs.list': ListOptions;
  readonly 'logs.trim': Parameters<Logs['trim']>[1];
  readonly 'logs.purge': Parameters<Logs['purge']>[1];
  readonly 'logs.undelete': Parameters<Logs['undelete']>[1];
  readonly 'logs.createToken': TokenSettings;
  readonly 'groups.list': Parameters<Groups['list']>[0];
  readonly 'groups.describe': Parameters<Groups['describe']>[1];
  readonly 'groups.jobs': JobsOptions;
  readonly 'groups.reset': ResetOptions;
  readonly 'groups.replay': ReplayOptions;
  readonly 'transactions.list': TransactionListOptions;
}

/** What {@link readOptions} returns. Durations are in ms. */
interface ValuesOf {
  readonly connect: {
    readonly log: string;
    readonly deadline: number | undefined;
    readonly pendingBytesMax: number;
    readonly compression: Compression;
    readonly traceHeaders: boolean;
  };
  readonly producer: { readonly settle: number };
  readonly consumer: {
    readonly from: ConsumeFrom;
    readonly concurrency: number | 'key' | Concurrency;
    readonly delay: number;
    readonly prefetchBytes: number;
    readonly maxAttempts: number;
    readonly slowHandler: number;
    readonly handlerTimeout: number | undefined;
    readonly closeTimeout: number | undefined;
    readonly retry: Backoff;
    readonly readsDeadLetters: boolean;
    readonly on: ConsumerCallbacks;
  };
  readonly runBatches: { readonly maxWait: number };
  readonly table: { readonly maxBytes: number };
  readonly 'logs.createToken': { readonly ttl: number };
}

/** The compiler checks that each option has a row. A former name is part of the new name's row. */
type Rows<Options, Values = unknown> = {
  readonly [Name in Exclude<keyof Options, `${keyof Options & string}Ms`>]-?: Name extends keyof Values
    ? Option<Values[Name]> & (undefined extends Values[Name] ? unknown : { readonly default: Values[Name] })
    : Option;
};

type Call = keyof OptionsOf;

function partsOf<Parts>(parts: Record<keyof NonNullable<Parts>, Option>): OptionTable {
  return new OptionTable(parts);
}

const mebibyte = 1024 * 1024;
const retryDefault: Backoff = { first: 100, max: 10_000 };

const guard: Option = { isGuard: true };
const signal: Option = { kind: abortSignal };
const writeSignal: Option = { kind: abortSignal, isGuard: true };
const expectedOffset: Option = { kind: count, isGuard: true };
const recordOptions = { key: guard, headers: guard, producerTimeMs: guard };
const onlyInRecords: Option = {
  kind: {
    read() {
      throw invalidCall('key, headers and producerTimeMs belong to each record: write [{ value, key }]');
    },
  },
  isGuard: true,
  isHidden: true,
};
const logSettings: Rows<LogSettings> = {
  replicas: { kind: kindOf('1, 3 or 5', (value) => value === 1 || value === 3 || value === 5), isGuard: true },
  retention: {
    parts: partsOf<LogSettings['retention']>({ maxAge: guard, maxAgeMs: guard, maxBytes: guard }),
    isGuard: true,
  },
  compact: guard,
  archive: guard,
};

const rows: {
  readonly [Name in Call]: Rows<NonNullable<OptionsOf[Name]>, Name extends keyof ValuesOf ? ValuesOf[Name] : unknown>;
} = {
  connect: {
    servers: {},
    tls: { parts: partsOf<TlsSettings>({ ca: {}, cert: {}, key: {} }) },
    insecure: {},
    log: { kind: logName, default: 'default', isGuard: true },
    deadline: { kind: duration(1), formerName: 'deadlineMs' },
    lazy: {},
    pendingBytesMax: { kind: wholeNumber(2 * mebibyte, 2 ** 40), default: 16 * mebibyte },
    compression: {
      kind: kindOf('"none" or "lz4"', (value) => value === 'none' || value === 'lz4', JSON.stringify),
      default: 'none',
    },
    traceHeaders: { kind: boolean, default: false },
    zone: {
      kind: kindOf(
        '1 to 64 letters, digits, ".", "_" or "-"',
        (value) => typeof value === 'string' && /^[A-Za-z0-9._-]{1,64}$/.test(value),
      ),
    },
    codec: {},
  },
  append: { ...recordOptions, expectedOffset, signal: writeSignal },
  appendBatch: {
    expectedOffset,
    signal: writeSignal,
    key: onlyInRecords,
    headers: onlyInRecords,
    producerTimeMs: onlyInRecords,
  },
  delete: { headers: guard, producerTimeMs: guard, expectedOffset, signal: writeSignal },
  transaction: { signal: writeSignal },
  producer: {
    name: { kind: producerName, isGuard: true },
    settle: { kind: duration(0, Number.MAX_SAFE_INTEGER), default: 0, formerName: 'settleMs' },
  },
  'producer.append': recordOptions,
  'producer.write': recordOptions,
  read: {
    from: { kind: readStart, isGuard: true },
    offsets: guard,
    lineages: {},
    cursor: guard,
    onSkipped: {},
    follow: {},
    untilClosed: {},
    limit: { kind: { read: (name, limit) => (limit === Number.POSITIVE_INFINITY ? limit : count.read(name, limit)) } },
    consistency: {
      kind: kindOf(
        "'committed' or 'linearizable'",
        (value) => value === 'committed' || value === 'linearizable',
        JSON.stringify,
      ),
      isGuard: true,
    },
    atLeast: {
      kind: { read: (name, position) => count.read(`${name}.offset`, (position as Position | null)?.offset) },
      isGuard: true,
    },
    forkSource: {},
    logId: guard,
    signal,
    withStubs: { isHidden: true },
    withBlanks: { isHidden: true },
    endsAtStableEnd: { isHidden: true },
  },
  lookup: { codec: {}, maxBytes: { kind: count, isGuard: true }, allPartitions: guard, warn: {}, signal },
  get: {
    // Released programs may pass `null` here.
    signal: { kind: { read: (name, value) => value && abortSignal.read(name, value) } },
    forkSource: {},
    logId: guard,
  },
  consumer: {
    group: {},
    logs: {},
    codec: {},
    from: { default: 'start', isGuard: true },
    concurrency: { parts: partsOf<Concurrency>({ by: {}, running: {}, unfinished: {}, shared: {} }), default: 1 },
    maxHandlers: { kind: wholeNumber(1, 1_000_000) },
    delay: { kind: duration(0, 2 ** 46), default: 0, formerName: 'delayMs' },
    prefetchBytes: { kind: wholeNumber(1, 2 ** 40), default: 16 * mebibyte },
    maxAttempts: { kind: wholeNumber(1, 1_000_000), default: 10, isGuard: true },
    slowHandler: { kind: duration(1), default: 30_000, formerName: 'slowHandlerMs' },
    handlerTimeout: { kind: duration(1), formerName: 'handlerTimeoutMs', isGuard: true },
    closeTimeout: { kind: duration(0), formerName: 'closeTimeoutMs', isGuard: true },
    retry: {
      kind: backoff(retryDefault),
      parts: partsOf<Backoff>({ first: {}, max: {} }),
      default: retryDefault,
      formerName: 'retryMs',
    },
    deadLetterLog: guard,
    readsDeadLetters: { default: false, isGuard: true },
    on: {
      kind: kindOf('an object with callbacks', (value) => value !== null),
      parts: partsOf<ConsumerCallbacks>({
        assigned: {},
        revoked: {},
        skipped: {},
        progress: {},
        retry: {},
        deadLetter: {},
        error: {},
      }),
      default: {},
    },
  },
  runBatches: {
    maxRecords: { kind: wholeNumber(1, 1_000_000) },
    maxBytes: { kind: wholeNumber(1, 1024 * mebibyte) },
    maxWait: { kind: duration(0), default: 0, formerName: 'maxWaitMs' },
  },
  log: { codec: {} },
  transform: { to: {}, toId: {}, codec: {} },
  partitioned: {
    ...logSettings,
    contentType: guard,
    hash: { kind: partitionHash, isGuard: true },
    force: { kind: boolean },
  },
  table: { codec: {}, maxBytes: { kind: count, default: 256 * mebibyte, isGuard: true }, signal },
  'table.changes': { signal },
  'table.set': {},
  'table.delete': {},
  'logs.delete': {},
  'logs.create': {
    ...logSettings,
    contentType: guard,
    ttl: guard,
    ifMissing: { kind: boolean },
    partitions: { kind: partitionCount, isGuard: true },
    hash: { kind: partitionHash, isGuard: true },
    force: { kind: boolean },
  },
  'logs.change': { ...logSettings, partitions: { kind: partitionCount }, unordered: { kind: boolean }, dryRun: {} },
  'logs.compact': { signal, onProgress: { kind: kindOf('a function', (value) => typeof value === 'function') } },
  'logs.adopt': {
    partitions: { kind: partitionCount, isRequired: true },
    hash: { kind: partitionHash, isGuard: true },
  },
  'logs.list': { prefix: {}, deleted: {}, forkSources: {}, partitioned: {}, sizes: {} },
  'logs.trim': { before: { kind: count, isRequired: true } },
  'logs.purge': { id: {} },
  'logs.undelete': { as: {}, force: { kind: boolean } },
  'logs.createToken': {
    logs: {},
    allow: {},
    groups: guard,
    adminGroups: guard,
    ttl: { kind: { read: msOf }, default: 3_600_000, isGuard: true },
  },
  'groups.list': { prefix: {} },
  'groups.describe': { lag: {} },
  'groups.jobs': { logs: {} },
  'groups.reset': { to: {}, logs: guard, dryRun: guard },
  'groups.replay': { logs: guard, toSource: guard, onWaiting: guard },
  'transactions.list': { log: {}, all: {} },
};

/** The calls that need an object, or take a record in place of their options. */
const tableSettings: { readonly [Name in Call]?: OptionTableSettings } = {
  connect: { expected: "expected settings such as { servers: 'n1.example:7654', tls }" },
  append: { takesRecord: true },
  // An offset or a second list of records would be ignored.
  appendBatch: { expected: 'options: expected { expectedOffset?, signal? }' },
  delete: { takesRecord: true },
  'producer.append': { takesRecord: true },
  'producer.write': { takesRecord: true },
  consumer: { expected: "expected settings such as { group: 'billing', logs: 'orders/*' }" },
  runBatches: { expected: 'options: expected { maxRecords, maxBytes, maxWait }' },
  'logs.change': { expected: "expected settings such as { retention: { maxAge: '30d' } }" },
  'logs.adopt': { expected: 'expected settings such as { partitions: 8 }' },
  'logs.createToken': { expected: "expected settings such as { logs: 'chat/*', allow: 'consume' }" },
  'groups.reset': { expected: "expected settings such as { to: 'start' }" },
};

const tables = new Map(
  (Object.keys(rows) as Call[]).map((call) => [call, new OptionTable(rows[call], tableSettings[call])]),
);

/** The components of a caller. Without `optionWarnings`, options are ignored silently. */
export interface WithOptionWarnings {
  readonly optionWarnings?: OptionWarnings | undefined;
}

/**
 * Refuses invalid values, misspelled guards and conditions that the call would ignore. Warns of
 * other options that it ignores.
 *
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function checkOptions(call: Call, options: unknown, { optionWarnings }: WithOptionWarnings): void {
  tables.get(call)!.check(call, options, optionWarnings);
}

/** As {@link checkOptions}, and returns the values with their defaults. */
export function readOptions<Name extends keyof ValuesOf>(
  call: Name,
  options: object,
  components: WithOptionWarnings,
): ValuesOf[Name] {
  checkOptions(call, options, components);
  return tables.get(call)!.values(options) as ValuesOf[Name];
}

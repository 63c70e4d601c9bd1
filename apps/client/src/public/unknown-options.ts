import { inspect } from 'node:util';
import { invalidCall } from '../failures.js';
import type { DeleteOptions, GetOptions, LookupOptions } from './commitlog.js';
import type { BatchOptions, ConsumerCallbacks, ConsumerSettings, TransformTarget, WorkerSettings } from './consumer.js';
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
import type { ProducerSettings } from './producer.js';
import type { PartitionedReadOptions, ReadOptions } from './reading.js';
import type { AppendBatchOptions, AppendOptions, RecordOptions } from './record.js';
import type { ConnectSettings } from './settings.js';
import type { Table, TableOptions } from './table.js';
import type { TokenSettings } from './tokens.js';
import type { TransactionListOptions, TransactionOptions } from './transactions.js';

interface OptionsOf {
  readonly connect: ConnectSettings;
  readonly append: AppendOptions;
  readonly appendBatch: AppendBatchOptions;
  readonly delete: DeleteOptions;
  readonly transaction: TransactionOptions;
  readonly producer: ProducerSettings;
  readonly 'producer.append': RecordOptions;
  readonly 'producer.write': RecordOptions;
  readonly read: Omit<ReadOptions, 'withStubs' | 'withBlanks' | 'endsAtStableEnd'> & PartitionedReadOptions;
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
  readonly retention: LogSettings['retention'];
  readonly concurrency: Extract<WorkerSettings<unknown>['concurrency'], object>;
  readonly retryMs: ConsumerSettings<unknown>['retryMs'];
  readonly retry: ConsumerSettings<unknown>['retry'];
  readonly on: ConsumerCallbacks;
  readonly tls: ConnectSettings['tls'];
}

/** The type makes the compiler check that no name is missing. */
const known: { readonly [Call in keyof OptionsOf]: Record<keyof NonNullable<OptionsOf[Call]>, true> } = {
  connect: {
    servers: true,
    tls: true,
    insecure: true,
    log: true,
    deadlineMs: true,
    deadline: true,
    lazy: true,
    pendingBytesMax: true,
    compression: true,
    traceHeaders: true,
    zone: true,
    codec: true,
  },
  append: { key: true, headers: true, producerTimeMs: true, expectedOffset: true, signal: true },
  appendBatch: { expectedOffset: true, signal: true },
  delete: { headers: true, producerTimeMs: true, expectedOffset: true, signal: true },
  transaction: { signal: true },
  producer: { name: true, settleMs: true, settle: true },
  'producer.append': { key: true, headers: true, producerTimeMs: true },
  'producer.write': { key: true, headers: true, producerTimeMs: true },
  read: {
    from: true,
    offsets: true,
    lineages: true,
    cursor: true,
    onSkipped: true,
    follow: true,
    untilClosed: true,
    limit: true,
    consistency: true,
    atLeast: true,
    forkSource: true,
    logId: true,
    signal: true,
  },
  lookup: { codec: true, maxBytes: true, allPartitions: true, warn: true, signal: true },
  get: { signal: true, forkSource: true, logId: true },
  consumer: {
    group: true,
    logs: true,
    codec: true,
    from: true,
    concurrency: true,
    maxHandlers: true,
    delayMs: true,
    delay: true,
    prefetchBytes: true,
    maxAttempts: true,
    slowHandlerMs: true,
    slowHandler: true,
    handlerTimeoutMs: true,
    handlerTimeout: true,
    closeTimeoutMs: true,
    closeTimeout: true,
    retryMs: true,
    retry: true,
    deadLetterLog: true,
    readsDeadLetters: true,
    on: true,
  },
  runBatches: { maxRecords: true, maxBytes: true, maxWaitMs: true, maxWait: true },
  transform: { to: true, toId: true, codec: true },
  log: { codec: true },
  partitioned: {
    replicas: true,
    retention: true,
    compact: true,
    archive: true,
    contentType: true,
    hash: true,
    force: true,
  },
  table: { codec: true, maxBytes: true, signal: true },
  'table.changes': { signal: true },
  'table.set': {},
  'table.delete': {},
  'logs.delete': {},
  'logs.create': {
    replicas: true,
    retention: true,
    compact: true,
    archive: true,
    contentType: true,
    ttl: true,
    ifMissing: true,
    partitions: true,
    hash: true,
    force: true,
  },
  'logs.change': {
    replicas: true,
    retention: true,
    compact: true,
    archive: true,
    partitions: true,
    unordered: true,
    dryRun: true,
  },
  'logs.compact': { signal: true, onProgress: true },
  'logs.adopt': { partitions: true, hash: true },
  'logs.list': { prefix: true, deleted: true, forkSources: true, partitioned: true, sizes: true },
  'logs.trim': { before: true },
  'logs.purge': { id: true },
  'logs.undelete': { as: true, force: true },
  'logs.createToken': { logs: true, allow: true, groups: true, adminGroups: true, ttl: true },
  'groups.list': { prefix: true },
  'groups.describe': { lag: true },
  'groups.jobs': { logs: true },
  'groups.reset': { to: true, logs: true, dryRun: true },
  'groups.replay': { logs: true, toSource: true, onWaiting: true },
  'transactions.list': { log: true, all: true },
  retention: { maxAge: true, maxAgeMs: true, maxBytes: true },
  concurrency: { by: true, running: true, unfinished: true, shared: true },
  retryMs: { first: true, max: true },
  retry: { first: true, max: true },
  on: { assigned: true, revoked: true, skipped: true, progress: true, retry: true, deadLetter: true, error: true },
  tls: { ca: true, cert: true, key: true },
};

const warningsMax = 100;

/** A program sets these to keep a call from taking effect, so ignoring one is never safe. */
const conditions = [
  {
    name: 'expectedOffset',
    spellings: /^expected[-_]?offset$/i,
    advice: 'use `log.append`, `log.appendBatch` or `log.delete`, or put it into a part of a transaction',
  },
  { name: 'logId', spellings: /^log[-_]?id$/i, advice: 'only `read` and `get` check it' },
  { name: 'dryRun', spellings: /^dry[-_]?run$/i, advice: 'only `groups.reset` has a dry run' },
] as const;

/** Refuses the conditions that a call would ignore. Warns of other such options, once for each. */
export class UnknownOptions {
  readonly #warn: (message: string) => void;
  readonly #reported = new Set<string>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  /**
   * Runs for every append, so it allocates nothing for known options.
   *
   * @throws CommitlogError `INVALID_ARGUMENT`
   */
  check(call: keyof OptionsOf, options: unknown): void {
    if (typeof options !== 'object' || options === null) return;
    const isRecord = isRecordFor(call, options);
    for (const name in options) {
      const value = (options as Record<string, unknown>)[name];
      // These are internal, so the warning does not offer them.
      if (value === undefined || name === 'withStubs' || name === 'withBlanks' || name === 'endsAtStableEnd') continue;
      if (!Object.hasOwn(known[call], name)) {
        requireNoCondition(call, name, options as Record<string, unknown>);
        if (!isRecord) this.#reportUnknown(call, name.slice(0, 64));
      } else if (hasNestedOptions(name)) this.check(name, value);
      else if (hasDurations(call)) this.#checkDuration(call, name, options as Record<string, unknown>);
    }
  }

  /** Reports the values that `durationSetting` ignores. */
  #checkDuration(call: keyof OptionsOf, name: string, options: Record<string, unknown>): void {
    if (!Object.hasOwn(known[call], `${name}Ms`)) return;
    const value = options[name];
    const parts = value as ConsumerSettings<unknown>['retry'];
    const text = name === 'retry' ? (parts?.first ?? parts?.max) : value;
    if (options[`${name}Ms`] !== undefined) {
      this.#report(call, name, () => `ignores ${name}, because ${name}Ms is set too: remove one of them`);
    } else if (typeof text !== 'string') {
      const expected = name === 'retry' ? "{ first: '1s', max: '1min' }" : "'30s'";
      const problem = `expected a value such as ${expected}, got ${inspect(value, { depth: 0 })}`;
      this.#report(call, name, () => `ignores ${name}: ${problem}. Use ${name}Ms for numbers`);
    } else if (name === 'retry') {
      this.check(name, value);
    }
  }

  #reportUnknown(call: keyof OptionsOf, name: string): void {
    this.#report(call, name, () => {
      const names = Object.keys(known[call]).join(', ');
      return `has no option ${inspect(name)}: expected ${names === '' ? 'none' : `one of ${names}`}`;
    });
  }

  #report(call: keyof OptionsOf, name: string, problem: () => string): void {
    const key = `${call} ${name}`;
    if (this.#reported.has(key) || this.#reported.size === warningsMax) return;
    this.#reported.add(key);
    this.#warn(`${call} ${problem()}`);
  }
}

/** @param key an option that the call does not know */
function requireNoCondition(call: keyof OptionsOf, key: string, options: Record<string, unknown>): void {
  // Programs pass a record or the context of a handler. Its `logId` says where it came from.
  const isInput = 'attempt' in options || isRecordFor(call, options);
  for (const { name, spellings, advice } of conditions) {
    if (!spellings.test(key) || options[key] === false || (name === 'logId' && isInput)) continue;
    if (!Object.hasOwn(known[call], name)) throw invalidCall(`${call} would ignore the option ${key}: ${advice}`);
    if (options[name] === undefined) throw invalidCall(`unknown option "${key}": did you mean "${name}"?`);
  }
}

function hasDurations(call: keyof OptionsOf): boolean {
  return call === 'connect' || call === 'producer' || call === 'consumer' || call === 'runBatches';
}

function hasNestedOptions(name: string): name is 'retention' | 'concurrency' | 'retryMs' | 'on' | 'tls' {
  return name === 'retention' || name === 'concurrency' || name === 'retryMs' || name === 'on' || name === 'tls';
}

/** Programs pass a record, with or without its value, to copy its key and its other fields. */
function isRecordFor(call: keyof OptionsOf, options: object): boolean {
  const writesRecord =
    call === 'append' || call === 'producer.append' || call === 'producer.write' || call === 'delete';
  return writesRecord && ('value' in options || 'term' in options);
}

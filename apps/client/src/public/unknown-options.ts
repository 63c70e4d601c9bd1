import { inspect } from 'node:util';
import type { GetOptions, LookupOptions } from './commitlog.js';
import type { ConsumerSettings } from './consumer.js';
import type { Groups, ReplayOptions, ResetOptions } from './groups.js';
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
import type { ConnectSettings } from './settings.js';
import type { TableOptions } from './table.js';
import type { TokenSettings } from './tokens.js';

/** Appends are not listed: programs pass a whole record as their options. */
interface OptionsOf {
  readonly connect: ConnectSettings;
  readonly producer: ProducerSettings;
  readonly read: Omit<ReadOptions, 'withStubs'> & PartitionedReadOptions;
  readonly get: GetOptions;
  readonly lookup: LookupOptions<unknown>;
  readonly consumer: ConsumerSettings<unknown>;
  readonly partitioned: PartitionedLogSettings;
  readonly table: TableOptions<unknown>;
  readonly 'logs.create': NewLogSettings;
  readonly 'logs.change': LogChange;
  readonly 'logs.compact': CompactOptions;
  readonly 'logs.adopt': AdoptOptions;
  readonly 'logs.list': ListOptions;
  readonly 'logs.undelete': Parameters<Logs['undelete']>[1];
  readonly 'logs.createToken': TokenSettings;
  readonly 'groups.list': Parameters<Groups['list']>[0];
  readonly 'groups.reset': ResetOptions;
  readonly 'groups.replay': ReplayOptions;
  readonly retention: LogSettings['retention'];
}

/** The type makes the compiler check that no name is missing. */
const known: { readonly [Call in keyof OptionsOf]: Record<keyof NonNullable<OptionsOf[Call]>, true> } = {
  connect: {
    servers: true,
    tls: true,
    insecure: true,
    log: true,
    deadlineMs: true,
    lazy: true,
    pendingBytesMax: true,
    compression: true,
    traceHeaders: true,
    codec: true,
  },
  producer: { name: true, settleMs: true },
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
    prefetchBytes: true,
    maxAttempts: true,
    slowHandlerMs: true,
    handlerTimeoutMs: true,
    closeTimeoutMs: true,
    retryMs: true,
    deadLetterLog: true,
    readsDeadLetters: true,
    on: true,
  },
  partitioned: { replicas: true, retention: true, compact: true, contentType: true, hash: true, force: true },
  table: { codec: true, maxBytes: true, signal: true },
  'logs.create': {
    replicas: true,
    retention: true,
    compact: true,
    contentType: true,
    ttl: true,
    partitions: true,
    hash: true,
    force: true,
  },
  'logs.change': { replicas: true, retention: true, compact: true, partitions: true, unordered: true, dryRun: true },
  'logs.compact': { signal: true, onProgress: true },
  'logs.adopt': { partitions: true, hash: true },
  'logs.list': { prefix: true, deleted: true, forkSources: true, partitioned: true },
  'logs.undelete': { as: true, force: true },
  'logs.createToken': { logs: true, allow: true, groups: true, adminGroups: true, ttl: true },
  'groups.list': { prefix: true },
  'groups.reset': { to: true, logs: true, dryRun: true },
  'groups.replay': { logs: true, toSource: true, onWaiting: true },
  retention: { maxAge: true, maxAgeMs: true, maxBytes: true },
};

const warningsMax = 100;

/** Warns of options that a call ignores, once for each name. */
export class UnknownOptions {
  readonly #warn: (message: string) => void;
  readonly #reported = new Set<string>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  check(call: keyof OptionsOf, options: unknown): void {
    if (typeof options !== 'object' || options === null) return;
    for (const [name, value] of Object.entries(options)) {
      // `withStubs` is internal, so the warning does not offer it.
      if (value === undefined || name === 'withStubs') continue;
      if (!Object.hasOwn(known[call], name)) this.#report(call, name);
      else if (name === 'retention') this.check(name, value);
    }
  }

  #report(call: keyof OptionsOf, name: string): void {
    const problem = `${call} has no option ${inspect(name.slice(0, 64))}`;
    if (this.#reported.has(problem) || this.#reported.size === warningsMax) return;
    this.#reported.add(problem);
    this.#warn(`${problem}: expected one of ${Object.keys(known[call]).join(', ')}`);
  }
}

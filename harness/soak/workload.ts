import type { Commitlog, PartitionedLog } from '@commitlog/client';
import { forEachNumber } from '../../scripts/kit/load.js';
import { until, within } from '../cluster/waiting.js';
import { type Calendar, dayMs } from './calendar.js';
import { type Keeping, KeptLog } from './kept-log.js';
import { type VisitComponents, visitByHttp, visitByKafka, visitBySdk } from './visitors.js';

export interface WorkloadSettings {
  /** The number of small logs that the long-lived client appends to. */
  readonly logs: number;
  /** How far the calendars advance after each round. */
  readonly stepMs: number;
  /** Until this age of the cluster, logs without an age limit get records. */
  readonly growthMs: number;
  /** Whether one log has an archive. */
  readonly hasArchive: boolean;
}

export interface WorkloadComponents extends VisitComponents {
  /** Lives as long as the cluster. */
  readonly client: Commitlog;
  readonly calendar: Calendar;
}

const partitions = 12;
const compactedKeys = 5000;
/** In each round. */
const visitors = { sdk: 3, kafka: 2, http: 3 };
const topicsPerVisitor = 3;
const chatsPerRound = 6;

/** The logs of a soak test, and what its clients do with them. */
export class Workload {
  readonly #settings: WorkloadSettings;
  readonly #with: WorkloadComponents;
  /** All logs but the chats, which last for one round. */
  readonly #logs: Map<string, KeptLog> = new Map();
  readonly #expiring: readonly KeptLog[];
  readonly #lasting: readonly KeptLog[];
  readonly #compacted: KeptLog;
  readonly #archived: KeptLog | undefined;
  /** The logs of each visitor. */
  readonly #visited: Readonly<Record<'sdk' | 'kafka', readonly KeptLog[][]> & { http: readonly KeptLog[] }>;
  readonly #longAgeMs: number;
  #orders: PartitionedLog<Uint8Array> | undefined;
  #appends = 0;
  #smallAppends = 0;

  constructor(settings: WorkloadSettings, components: WorkloadComponents) {
    this.#settings = settings;
    this.#with = components;
    const { logs, stepMs, hasArchive } = settings;
    // A record must outlast a step, so that the next round can read it.
    const short = { maxAgeMs: Math.round(Math.max(dayMs, 1.5 * stepMs)) };
    const long = { maxAgeMs: Math.round(Math.max(3 * dayMs, 2.5 * stepMs)) };
    this.#longAgeMs = long.maxAgeMs;
    this.#expiring = [...this.#add('sessions/', logs / 4, short), ...this.#add('tenants/', logs / 2, long)];
    this.#lasting = this.#add('accounts/', logs / 4, {});
    this.#compacted = this.#add('profiles-', 1, { keys: compactedKeys })[0]!;
    this.#archived = hasArchive ? this.#add('clicks-', 1, long)[0] : undefined;
    this.#visited = {
      sdk: Array.from({ length: visitors.sdk }, (_, at) => this.#add(`sdk/${at}/`, logs / 40, long)),
      kafka: Array.from({ length: visitors.kafka }, (_, at) => this.#add(`kafka-${at}-`, topicsPerVisitor, long)),
      http: this.#add('http/', visitors.http, long),
    };
  }

  /** Creates the logs, and starts a consumer group that runs until the client is closed. */
  async start(): Promise<void> {
    const { client, accounts } = this.#with;
    const retention = { maxAgeMs: this.#longAgeMs };
    // Records are old enough for the archive after one step.
    const archive = { afterMs: Math.round(this.#settings.stepMs / 4) };
    // Before the others, because each node must load the S3 library within this call's deadline.
    if (this.#archived !== undefined) await client.logs.create(this.#archived.log, { retention, archive });
    await forEach([...this.#logs.values()], 64, async (kept) => {
      const { maxAgeMs, keys } = kept.keeping;
      const settings = maxAgeMs === undefined ? { compact: keys !== undefined } : { retention: { maxAgeMs } };
      if (kept !== this.#archived) await client.logs.create(kept.log, settings);
      await accounts.append(kept, keys ?? 1);
    });
    this.#orders = await client.partitioned('orders', partitions, { retention });
    this.#add('orders/', partitions, retention);
    const consumer = client.consumer({ group: 'lasting', logs: ['orders', 'chats/*'], from: 'start' });
    void accounts.attempt('the lasting group', () => consumer.runBatches(() => {}));
  }

  /**
   * Of 100 appends, one goes to the archived log, five to the compacted one, ten to partitions, and
   * the others to small logs.
   */
  appendNext(): Promise<void> {
    const { accounts, calendar } = this.#with;
    const turn = this.#appends++;
    const count = 1 + (turn % 7);
    if (turn % 100 === 1 && this.#archived !== undefined) return accounts.append(this.#archived, count);
    if (turn % 20 === 0) return accounts.append(this.#compacted, count);
    if (turn % 10 === 5) return this.#appendOrders(`${turn}`, count);
    const lasting = calendar.ageMs < this.#settings.growthMs ? this.#lasting.length : 0;
    const at = this.#smallAppends++ % (this.#expiring.length + lasting);
    return accounts.append(this.#expiring[at] ?? this.#lasting[at - this.#expiring.length]!, count);
  }

  /** All that happens in a round besides {@link appendNext}. */
  async accompany(round: number): Promise<void> {
    const { client, accounts } = this.#with;
    const { sdk, kafka, http } = this.#visited;
    const due = [...this.#logs.values()].filter((kept, at) => (round + at) % this.#roundsPerAudit(kept) === 0);
    await Promise.all([
      forEach(due, 16, (kept) => accounts.audit(kept)),
      forEach(sdk, 1, (logs) => accounts.attempt('a client of the SDK', () => visitBySdk(logs, this.#with))),
      forEach(kafka, 1, (logs) => accounts.attempt('a Kafka client', () => visitByKafka(logs, this.#with))),
      accounts.attempt('an HTTP client', async () => {
        const { token } = await client.logs.createToken({ logs: ['http/*'], allow: ['produce'], ttl: '1h' });
        await visitByHttp(http, token, this.#with);
      }),
      accounts.attempt(`the chats of round ${round}`, () => this.#chat(round)),
    ]);
  }

  auditAll(): Promise<void> {
    return forEach([...this.#logs.values()], 16, (kept) => this.#with.accounts.audit(kept));
  }

  /** Audits the archived log until records have come from the bucket, as they usually have. */
  untilArchiveIsRead(): Promise<void> {
    const { cluster, accounts } = this.#with;
    const isRead = async (): Promise<boolean> => {
      await accounts.audit(this.#archived!);
      return (await cluster.total('commitlog_archive_read_bytes_total')) > 0;
    };
    return until('a node serves archived records', isRead, { timeoutMs: 90_000, pauseMs: 1000 });
  }

  /** As many as possible, such that each record is still read before it expires. */
  #roundsPerAudit(kept: KeptLog): number {
    // Its records are also to be read between their upload and their expiry.
    if (kept === this.#archived) return 1;
    const { maxAgeMs, keys } = kept.keeping;
    const { stepMs, growthMs } = this.#settings;
    const everyMs = maxAgeMs ?? (keys === undefined ? growthMs : dayMs);
    return Math.max(1, Math.floor(everyMs / stepMs - 0.25));
  }

  #appendOrders(key: string, count: number): Promise<void> {
    const orders = this.#orders!;
    return this.#with.accounts.append(this.#logs.get(orders.partitionOf(key).name)!, count, (records) =>
      orders.appendBatch(records.map(({ value }) => ({ key, value }))),
    );
  }

  /** Creates some logs and a group that reads them, and deletes all again. */
  async #chat(round: number): Promise<void> {
    const { client, accounts } = this.#with;
    const chats = this.#logsOf(`chats/${round}/`, chatsPerRound, {});
    await forEach(chats, chatsPerRound, async (chat) => {
      await client.logs.create(chat.log);
      await accounts.append(chat, 10);
      await accounts.audit(chat);
    });
    const group = `readers-${round}`;
    const unread = new Set(chats.map(({ log }) => log));
    const consumer = client.consumer({ group, logs: [...unread], from: 'start' });
    const running = consumer.runBatches((_batch, { log }) => {
      if (unread.delete(log) && unread.size === 0) void consumer.close();
    });
    await within(60_000, `the group ${group}`, running);
    await client.groups.delete(group);
    // The cluster purges them after a day.
    await forEach(chats, chatsPerRound, ({ log }) => client.logs.delete(log));
  }

  #add(prefix: string, count: number, keeping: Keeping): KeptLog[] {
    const logs = this.#logsOf(prefix, count, keeping);
    for (const kept of logs) this.#logs.set(kept.log, kept);
    return logs;
  }

  #logsOf(prefix: string, count: number, keeping: Keeping): KeptLog[] {
    const ageMs = (): number => this.#with.calendar.ageMs;
    return Array.from({ length: Math.ceil(count) }, (_, at) => new KeptLog(`${prefix}${at}`, keeping, ageMs));
  }
}

function forEach<T>(items: readonly T[], inFlight: number, handle: (item: T) => Promise<unknown>): Promise<void> {
  return forEachNumber({ count: items.length, inFlight }, (at) => handle(items[at]!));
}

import {
  appendTimeOf,
  baseOffsetOf,
  encodeBatch,
  nullHeader,
  type RecordInput,
  records,
  scheduleHeaders,
} from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import type { ListedEntry, Scheduler } from '../src/index.js';
import type { Cluster } from './cluster.js';
import { type Content, type Cron, tokenOf } from './ledger.js';
import type { Plan } from './plan.js';
import type { World } from './world.js';

/** A record to append. A cron's first tick counts from `timeMs`, or else from the append. */
export type Request =
  | { readonly id: string; readonly kind: 'cancel' }
  | { readonly id: string; readonly kind: 'once'; readonly dueMs: number; readonly valueBytes?: number }
  | { readonly id: string; readonly kind: 'cron'; readonly cron: Cron; readonly timeMs: number | undefined };

interface Appended {
  readonly batch: Buffer;
  readonly requests: readonly Request[];
}

const dayMs = 86_400_000;
const largeValueBytes = 400_000;

/** The clients of a cluster. They set, cancel and list entries, and append to the target. */
export class Users {
  readonly #plan: Plan;
  readonly #world: World;
  /** Makes ids and values unique, also across restores. */
  #count = 0;

  constructor(plan: Plan, world: World) {
    this.#plan = plan;
    this.#world = world;
  }

  /** Appends one random batch, or a transaction of two. */
  async change(cluster: Cluster): Promise<void> {
    const world = this.#world;
    if (!world.random.chance(this.#plan.transactionRate)) return this.send(this.#requests(), cluster);
    const appended: Appended[] = [];
    while (appended.length < 2) {
      appended.push(this.#append(this.#requests(), cluster, { isUndecided: true }));
      await world.pause(500);
    }
    const outcome = world.random.pick(['commit', 'commit', 'abort'] as const);
    const batches = appended.map(({ batch }) => batch);
    cluster.schedule.endTransaction(batches, outcome);
    if (outcome === 'abort') world.reached('a transaction is aborted');
    else for (const each of appended) this.#commit(each, cluster);
  }

  send(requests: readonly Request[], cluster: Cluster): void {
    this.#commit(this.#append(requests, cluster, { isUndecided: false }), cluster);
  }

  /** Declares a cron with a single tick, and again while that tick is being delivered. */
  async declareLastTick(cluster: Cluster): Promise<void> {
    const { clock, random } = this.#world;
    const timeMs = clock.wallMs();
    const tickMs = Math.ceil(timeMs / 1000) * 1000 + 1000;
    const request = { id: `last-${this.#count++}`, kind: 'cron', cron: onlyAt(tickMs), timeMs } as const;
    this.send([request], cluster);
    await sleep(tickMs - timeMs + random.below(4 * this.#plan.latencyMsMax), clock);
    this.send([{ ...request, timeMs: random.pick([timeMs, timeMs, undefined]) }], cluster);
  }

  /** A handler appends a record with the headers of the newest one in some partition. */
  forward({ partitions }: Cluster): void {
    const { random } = this.#world;
    const last = random.pick(partitions).batches.at(-1);
    const headers = last && [...records(last)].at(-1)!.headers;
    random.pick(partitions).append(encodeBatch([{ value: Buffer.from('result'), headers }]));
  }

  /** Reads all pages, and checks each. */
  async list(scheduler: Scheduler, { ledger }: Cluster): Promise<ListedEntry[]> {
    const world = this.#world;
    const requestedMs = world.clock.wallMs();
    const limit = 1 + world.random.below(12);
    const all: ListedEntry[] = [];
    await scheduler.catchUp();
    for (let hasMore = true; hasMore && world.violation === null;) {
      const page = await scheduler.list({ after: all.at(-1), limit });
      for (const entry of page.entries) {
        ledger.listed(entry, requestedMs);
        const last = all.at(-1);
        const isLater = last === undefined || (entry.dueMs - last.dueMs || entry.origin - last.origin) > 0;
        if (!isLater) world.violate('a list is in order', `${entry.id} follows ${last.id}`);
        all.push(entry);
      }
      ({ hasMore } = page);
    }
    return all;
  }

  #requests(): Request[] {
    const { random, clock } = this.#world;
    if (this.#plan.hasLargeValues && random.chance(0.08)) {
      const dueMs = Math.ceil(clock.wallMs() / 8000) * 8000;
      return [{ id: `large-${random.below(5)}`, kind: 'once', dueMs, valueBytes: largeValueBytes }];
    }
    return Array.from({ length: 1 + random.below(3) }, () => this.#request());
  }

  #request(): Request {
    const { random, clock } = this.#world;
    const nowMs = clock.wallMs();
    // Round times let entries share a round, and changes arrive just before them.
    const dueMs = (Math.floor(nowMs / 250) + random.pick([-8, 1, 1, 2, 4, 12])) * 250;
    const timeMs = random.pick([undefined, nowMs, nowMs, nowMs - 1500, nowMs + 1500]);
    const [shared, cron] = [`shared-${random.below(4)}`, random.below(3)];
    return random.pick<Request>([
      // Only an entry that is never changed shows that its delivery is lost.
      { id: `single-${this.#count++}`, kind: 'once', dueMs },
      { id: `single-${this.#count++}`, kind: 'once', dueMs },
      { id: shared, kind: 'once', dueMs },
      { id: `shared-${Math.floor(nowMs / 1000)}`, kind: 'once', dueMs },
      { id: random.pick([shared, `cron-${cron}`, `later-${cron}`]), kind: 'cancel' },
      { id: `later-${random.below(6)}`, kind: 'once', dueMs: nowMs + dayMs },
      { id: random.chance(0.8) ? `cron-${cron}` : shared, kind: 'cron', cron: every(cron + 2), timeMs },
    ]);
  }

  #append(requests: readonly Request[], cluster: Cluster, { isUndecided }: { isUndecided: boolean }): Appended {
    const sent = encodeBatch(
      requests.map((request) => this.#recordOf(request)),
      { baseTime: 0 },
    );
    const aheadMs = this.#world.hasFaults ? this.#world.random.pick([0, 0, 700, -700]) : 0;
    return { batch: cluster.schedule.append(sent, { isUndecided, aheadMs }), requests };
  }

  #recordOf(request: Request): RecordInput {
    const key = Buffer.from(request.id);
    if (request.kind === 'cancel') return { key, value: Buffer.alloc(0), headers: [{ key: nullHeader }] };
    const value = Buffer.alloc((request.kind === 'once' && request.valueBytes) || 40, ' ');
    value.write(`value-${this.#count++}`);
    const headers = [
      request.kind === 'once'
        ? { key: scheduleHeaders.at, value: Buffer.from(String(request.dueMs)) }
        : { key: scheduleHeaders.cron, value: Buffer.from(request.cron.text) },
      ...(this.#world.random.chance(0.3) ? [{ key: scheduleHeaders.key, value: value.subarray(0, 8) }] : []),
    ];
    return { key, value, headers, time: request.kind === 'cron' ? request.timeMs : undefined };
  }

  #commit({ batch, requests }: Appended, { ledger }: Cluster): void {
    const committedMs = this.#world.clock.wallMs();
    for (const { offset, value, headers } of records(batch)) {
      const request = requests[offset - baseOffsetOf(batch)]!;
      const { id } = request;
      const key = headers[1]?.value?.toString() ?? id;
      const content = contentOf(request, { token: tokenOf(value), key }, appendTimeOf(batch));
      this.#world.trace(() => ({ offset, id, content }));
      ledger.committed({ id, offset, committedMs, content });
    }
  }
}

function contentOf(request: Request, record: Pick<Content, 'token' | 'key'>, appendMs: number): Content | undefined {
  if (request.kind === 'cancel') return undefined;
  if (request.kind === 'once') return { ...record, dueMs: request.dueMs, cron: undefined };
  // A cron whose last tick has passed is cancelled.
  const dueMs = request.cron.tickAfter(request.timeMs ?? appendMs);
  return dueMs === undefined ? undefined : { ...record, dueMs, cron: request.cron };
}

/** @param seconds a divisor of 60 */
function every(seconds: number): Cron {
  const everyMs = seconds * 1000;
  return { text: `*/${seconds} * * * * *`, tickAfter: (timeMs) => (Math.floor(timeMs / everyMs) + 1) * everyMs };
}

function onlyAt(tickMs: number): Cron {
  const time = Temporal.Instant.fromEpochMilliseconds(tickMs).toZonedDateTimeISO('UTC');
  const text = [time.second, time.minute, time.hour, time.day, time.month, '*', time.year].join(' ');
  return { text, tickAfter: (timeMs) => (timeMs < tickMs ? tickMs : undefined) };
}

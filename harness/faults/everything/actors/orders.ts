import type { Commitlog } from '@commitlog/client';
import type { SeededRandom } from '@commitlog/simulation';
import { eventually } from '../../../cluster/waiting.js';
import { Checker } from '../../../load/checker.js';
import type { Numbered } from '../../../load/ledger.js';
import type { Part, World } from '../actor.js';
import { idOf } from '../model.js';
import { audit, keysOf, recordsOf, stableRecordsOf, startWriter } from '../programs.js';

const partitionsMax = 8;

/** Producers and a reader from the end, on a log that is trimmed and gets more partitions. */
export async function orders(world: World): Promise<Part> {
  const { model, operator } = world;
  const log = model.orders;
  await operator.command(['log', 'create', log.name, '--partitions', '1', '--content-type', 'application/json']);
  const [client, other] = [await world.connect(), await world.connect()];
  startWriter(world, log, keysOf('append', 12), (records) => client.log(log.name).appendBatch(recordsOf(records)));
  startWriter(world, log, keysOf('transaction', 4), (records) =>
    other.transaction([{ log: log.name, records: recordsOf(records) }]),
  );
  startProducer(world, other);
  const finishReader = startReaderFromEnd(world, await world.connect());
  return {
    actions: [
      {
        name: 'trim',
        everyMs: 30_000,
        run: (random) => log.turns.take(() => log.trimming.during(() => trim(world, client, random))),
      },
      { name: 'more partitions', everyMs: 70_000, run: () => log.turns.take(() => grow(world, client)) },
      { name: 'read orders', everyMs: 20_000, run: () => audit(world, client, log) },
    ],
    finish: () => Promise.all([audit(world, client, log), finishReader()]),
  };
}

/** The names of the partitions of `orders`. */
async function partitionsOf(client: Commitlog<Numbered>): Promise<string[]> {
  const { partitions } = await eventually(() => client.logs.describe('orders'));
  return Array.from({ length: partitions! }, (_, at) => `orders/${at}`);
}

/** A producer stops at its first failure, so the program then opens another. */
function startProducer(world: World, client: Commitlog<Numbered>): void {
  const log = world.model.orders;
  let producer = client.log(log.name).producer();
  startWriter(world, log, keysOf('producer', 12), async (records) => {
    try {
      await producer.appendBatch(recordsOf(records));
    } catch (error) {
      producer = client.log(log.name).producer();
      throw error;
    }
  });
}

/**
 * From the first record that it gets of a key, the reader must get all others that were not yet
 * acknowledged when it began. It may get some older ones, from a follower that is behind. An error
 * tells it of a gap, and it then begins again.
 *
 * @returns a function that waits until it has caught up
 */
function startReaderFromEnd({ model, readers }: World, client: Commitlog<Numbered>): () => Promise<void> {
  const log = model.orders;
  let checker = new Checker(log.ledger);
  const firsts = new Map<string, number>();
  let older = new Set<string>();
  const isOwed = (record: Numbered): boolean =>
    record.number > (firsts.get(record.key) ?? Number.POSITIVE_INFINITY) && !older.has(idOf(record));
  const missing = (): Numbered[] => checker.missing().filter(isOwed);
  readers.repeat(500, async (signal) => {
    const beganMs = performance.now();
    older = new Set(log.ledger.records('acknowledged').map(idOf));
    try {
      for await (const { value } of client.log(log.name).read({ from: 'end', follow: true, signal })) {
        if (!firsts.has(value.key)) firsts.set(value.key, value.number);
        const fault = checker.note(value);
        if (fault === undefined) continue;
        model.report(fault === 'reordered' ? 'skipped' : 'duplicated', `${idOf(value)} is ${fault} for a reader`);
      }
    } catch (error) {
      if (signal.aborted) return;
      const isOvertaken =
        (error as { readonly code?: string }).code === 'OFFSET_OUT_OF_RANGE' && log.trimming.wasSince(beganMs);
      if (!isOvertaken) model.reportError('the reader from the end', log, beganMs, error);
      const passed = missing().filter((record) => checker.hasReached(record));
      model.reportRecords('skipped', 'records that the reader from the end has passed over', passed);
      checker = new Checker(log.ledger);
      firsts.clear();
    }
  });
  return () => model.catchUp('the reader from the end', checker, missing);
}

async function trim({ model, operator }: World, client: Commitlog<Numbered>, random: SeededRandom): Promise<void> {
  const partition = random.pick(await partitionsOf(client));
  const stable = await stableRecordsOf(client, partition);
  // Most trims are small, because the loss of a trimmed record cannot be noticed.
  const removed = random.chance(0.2) ? stable : stable.slice(0, random.below(100));
  if (removed.length === 0) return;
  const before = removed.at(-1)!.offset + 1;
  const records = removed.map(({ value }) => value);
  model.orders.trim(partition, records);
  await operator.command(['log', 'trim', partition, '--before', `${before}`], async () => {
    const left = await stableRecordsOf(client, partition);
    // Records that were appended together with the first one to keep stay, too.
    const kept = left.find(({ offset }) => offset >= before);
    return left.every(({ offset, timeMs }) => offset >= before || timeMs === kept?.timeMs);
  });
}

async function grow({ operator }: World, client: Commitlog<Numbered>): Promise<void> {
  const count = 2 * (await partitionsOf(client)).length;
  if (count > partitionsMax) return;
  const isGrown = async (): Promise<boolean> => (await partitionsOf(client)).length === count;
  await operator.command(['log', 'change', 'orders', '--partitions', `${count}`, '--yes'], isGrown);
}

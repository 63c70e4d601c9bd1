import type { Numbered } from '../../../load/ledger.js';
import { Load, pause } from '../../../load/load.js';
import type { Part, World } from '../actor.js';
import { audit, keysOf, recordsOf, startWriter } from '../programs.js';

/** Enough for each node to lead some. */
export const paymentPartitions: readonly string[] = Array.from({ length: 6 }, (_, at) => `payments/${at}`);
/** The writers of a rush start one after the other, so that they are not all in the same step. */
const rush = { writers: 36, apartMs: 30, afterFaultMs: 1500 };

/**
 * A rush of writers before each fault, so that it meets appends and transactions in each of their
 * steps. No trim or restore excuses a missing record, as it may in the other logs.
 */
export async function payments(world: World): Promise<Part> {
  const log = world.model.payments;
  await world.operator.command(['log', 'create', log.name, '--partitions', `${paymentPartitions.length}`]);
  const client = await world.connect();
  const append = (records: readonly Numbered[]) => client.log(log.name).appendBatch(recordsOf(records));
  const transact = (records: readonly Numbered[]) =>
    client.transaction([{ log: log.name, records: recordsOf(records) }]);
  startWriter(world, log, keysOf('append', 24), append);

  let rushes = 0;
  world.beforeFault.push(async () => {
    const writers = new Load();
    // Writers of the last rush may still be waiting, so each rush has its own keys.
    for (const [at, key] of keysOf(`rush-${rushes++}`, rush.writers).entries()) {
      startWriter({ model: world.model, writers }, log, [key], at % 4 === 0 ? append : transact, 10);
      await pause(rush.apartMs, world.writers.stopped);
    }
    world.writers.run((over) => pause(rush.afterFaultMs, over).then(() => writers.stop()));
  });
  const read = (): Promise<void> => audit(world, client, log);
  return { actions: [{ name: 'read payments', everyMs: 15_000, run: read }], finish: read };
}

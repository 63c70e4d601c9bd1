import type { Numbered } from '../../../load/ledger.js';
import type { Part, World } from '../actor.js';
import { audit, keysOf, recordsOf, startWriter } from '../programs.js';

/**
 * Logs that depend on each other, so that a restore point can be judged by its own records. No
 * command removes a ticket. One transaction appends it to `tickets` and to the compacted log
 * `last-tickets`. A worker then appends its receipt, and acknowledges it afterwards.
 */
export async function tickets(world: World): Promise<Part> {
  const { model, operator, readers, note } = world;
  const log = model.tickets;
  const client = await world.connect();
  await Promise.all([
    client.logs.create(log.name, {}),
    client.logs.create('last-tickets', { compact: true }),
    client.logs.create('receipts', {}),
  ]);
  const sell = (records: readonly Numbered[]) =>
    client.transaction([log.name, 'last-tickets'].map((name) => ({ log: name, records: recordsOf(records) })));
  startWriter(world, log, keysOf('seat', 8), sell);

  const consumer = client.consumer({
    ...{ group: 'receipting', logs: log.name },
    on: { retry() {}, error: (error) => note(`receipting was told: ${error}`) },
  });
  const running = consumer
    .run(async ({ value }) => {
      await client.log('receipts').appendBatch(recordsOf([value]));
    })
    .catch((error: unknown) => model.report('stuck', `receipting has stopped: ${error}`));
  readers.run(async (signal) => {
    signal.addEventListener('abort', () => void consumer.close());
    await running;
  });

  const compact = () => operator.command(['log', 'compact', 'last-tickets']);
  return {
    actions: [{ name: 'compact last-tickets', everyMs: 15_000, run: compact }],
    finish: () => audit(world, client, log),
  };
}

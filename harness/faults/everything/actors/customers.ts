import type { Commitlog } from '@commitlog/client';
import { Checker } from '../../../load/checker.js';
import type { Numbered } from '../../../load/ledger.js';
import type { Part, World } from '../actor.js';
import { audit, keysOf, recordsOf, stableRecordsOf, startWriter } from '../programs.js';

/** A compacted log with a table. A key is seldom written, so that no later value hides a loss. */
export async function customers(world: World): Promise<Part> {
  const { model, operator } = world;
  const log = model.customers;
  await operator.command(['log', 'create', log.name, '--compact']);
  const client = await world.connect();
  startWriter(world, log, keysOf('customer', 400), (records) => client.log(log.name).appendBatch(recordsOf(records)));
  const table = await (await world.connect()).table<Numbered>(log.name);
  const isCurrent = (): boolean => {
    const checker = new Checker(log.ledger);
    const isSound = [...table.values()].every((value) => checker.note(value) === undefined);
    return isSound && checker.missing().every((record) => checker.hasReached(record));
  };
  return {
    actions: [
      { name: 'compact', everyMs: 20_000, run: () => log.turns.take(() => compact(world, client)) },
      { name: 'read customers', everyMs: 20_000, run: () => audit(world, client, log) },
    ],
    finish: () =>
      Promise.all([audit(world, client, log), model.expect('stuck', 'the table has all last values', isCurrent)]),
  };
}

/** Status 0 means that every value which was replaced before the command is removed. */
async function compact({ model, operator }: World, client: Commitlog<Numbered>): Promise<void> {
  const { name, ledger } = model.customers;
  const lastOf = new Map(ledger.records('acknowledged').map(({ key, number }) => [key, number]));
  await operator.command(['log', 'compact', name], async () =>
    (await stableRecordsOf(client, name)).every(({ value }) => value.number >= (lastOf.get(value.key) ?? 0)),
  );
}

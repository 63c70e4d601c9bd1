import type { Consumer } from '@commitlog/client';
import { loadSdk } from '../../../cluster/sdk.js';
import { Checker } from '../../../load/checker.js';
import type { Numbered } from '../../../load/ledger.js';
import type { Part, World } from '../actor.js';
import { idOf } from '../model.js';
import { recordsOf } from '../programs.js';

/**
 * Two steps of `transact` turn each order into an invoice, and that into a shipment. The cluster
 * refuses some invoices until their cause is fixed. Each order must be shipped exactly once, unless
 * a restore has taken the first step back.
 */
export async function chain(world: World): Promise<Part> {
  const { model, operator, readers, note } = world;
  const { ledger, onRestore, turns } = model.orders;
  const { text } = await loadSdk();
  const client = await world.connect();
  for (const log of ['invoices', 'shipments']) {
    await operator.command(['log', 'create', log, '--content-type', 'application/json']);
  }
  const isRefusable = ({ number }: Numbered): boolean => number % 89 === 30;
  const [refused, fixed] = [new Set<string>(), new Set<string>()];
  let isAllFixed = false;

  const startStep = (group: string, logs: string, handle: Parameters<Consumer<Numbered>['transact']>[0]): void => {
    const on = {
      retry() {},
      deadLetter() {},
      skipped() {},
      error: (error: Error) => note(`${group} was told: ${error}`),
    };
    const consumer = client.consumer({ group, logs, maxAttempts: 2, on });
    const running = consumer.transact(handle).catch((error) => model.report('stuck', `${group} has stopped: ${error}`));
    readers.run(async (signal) => {
      signal.addEventListener('abort', () => void consumer.close());
      await running;
    });
  };
  startStep('invoicing', 'orders', ({ value }) => {
    const invoice = { log: 'invoices', records: recordsOf([value]) };
    if (!isRefusable(value) || isAllFixed || fixed.has(idOf(value))) return [invoice];
    refused.add(idOf(value));
    const notJson = { log: 'shipments', codec: text(), records: [{ value: 'not JSON' }] };
    return [invoice, value.key.length % 2 === 0 ? notJson : { ...invoice, log: 'nowhere' }];
  });
  startStep('shipping', 'invoices', ({ value }) => [{ log: 'shipments', records: recordsOf([value]) }]);

  const shipped = new Checker(ledger);
  const shippedMs = new Map<string, number>();
  const mayRepeat = new Set<string>();
  onRestore.push((backupMs) => {
    for (const id of ledger.records('acknowledged', 'optional').map(idOf)) {
      if ((shippedMs.get(id) ?? backupMs) >= backupMs) mayRepeat.add(id);
    }
  });
  readers.run(async (signal) => {
    try {
      for await (const { value } of client.log('shipments').read({ follow: true, signal })) {
        const fault = shipped.note(value);
        if (fault === undefined || fault === 'reordered') shippedMs.set(idOf(value), performance.now());
        if (fault === 'reordered' && !isRefusable(value)) model.reportRecords('skipped', 'shipped too late', [value]);
        const isWrong = fault === 'invented' || (fault === 'duplicated' && !mayRepeat.has(idOf(value)));
        if (isWrong) model.reportRecords('duplicated', `a shipment is ${fault}`, [value]);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  });

  const replay = async (): Promise<void> => {
    for (const id of refused) fixed.add(id);
    await operator.command(['group', 'replay', 'invoicing']);
  };
  const finish = async (): Promise<void> => {
    isAllFixed = true;
    await model.expect('stuck', 'the group invoicing has no lag', async () =>
      (await client.groups.describe('invoicing')).logs.every(({ lag }) => lag === 0),
    );
    await replay();
    await model.catchUp('the chain', shipped);
  };
  return { actions: [{ name: 'replay invoices', everyMs: 60_000, run: () => turns.take(replay) }], finish };
}

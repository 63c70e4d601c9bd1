import type { CommitlogError } from '@commitlog/client';
import { check, isClean, textOf } from '../../../load/checker.js';
import { Ledger, type Numbered, type Outcome } from '../../../load/ledger.js';
import type { Part, World } from '../actor.js';
import { idOf } from '../model.js';
import { recordsOf } from '../programs.js';

const logs = ['debits', 'credits'] as const;

/**
 * A teller books each transfer in two logs, and then reads their last records. Every third transfer
 * has a right condition for one log and a wrong one for the other, which leaves an aborted record.
 */
export async function accounts(world: World): Promise<Part> {
  const { model, operator, writers } = world;
  const client = await world.connect();
  for (const log of logs) await operator.command(['log', 'create', log]);
  const ledger = new Ledger();
  let last: { readonly record: Numbered; readonly ends: readonly number[] } | undefined;

  const transfer = async (record: Numbered): Promise<Outcome> => {
    const [beganMs, isWrong] = [performance.now(), record.number % 3 === 2];
    const parts = logs.map((log, at) => ({
      ...{ log, records: recordsOf([record]) },
      ...(isWrong && { expectedOffset: at === record.number % 2 ? (last?.ends[at] ?? 0) : 2 ** 40 }),
    }));
    try {
      const places = await client.transaction(parts);
      if (isWrong) model.report('withoutEffect', `the condition of ${idOf(record)} was ignored`);
      last = { record, ends: places.map(([place]) => place!.offset + 1) };
      return 'acknowledged';
    } catch (error) {
      const { code, outcome } = error as CommitlogError;
      if (!isWrong || code !== 'OFFSET_MISMATCH') model.reportError('a transfer', undefined, beganMs, error);
      return outcome === 'not-applied' ? 'refused' : 'optional';
    }
  };
  const readLast = async (log: string): Promise<void> => {
    const beganMs = performance.now();
    try {
      let found = -1;
      for await (const { value } of client.log(log).read({ from: { last: 1 } })) found = value.number;
      if (last !== undefined && found < last.record.number) {
        model.report('skipped', `{ last: 1 } of ${log} lacks ${idOf(last.record)}`);
      }
    } catch (error) {
      model.reportError(`a read of the last record of ${log}`, undefined, beganMs, error);
    }
  };
  const send = async ([record]: readonly Numbered[]): Promise<Outcome> => {
    const outcome = await transfer(record!);
    await Promise.all(logs.map(readLast));
    return outcome;
  };
  writers.write({ ledger, keys: ['transfer'], pauseMs: 500, send });

  async function* valuesOf(log: string): AsyncGenerator<Numbered> {
    for await (const { value } of client.log(log).read({ consistency: 'linearizable' })) yield value;
  }
  const audit = async (log: string): Promise<void> => {
    const counts = await check(ledger, valuesOf(log));
    if (!isClean(counts))
      model.report(counts.lost + counts.reordered > 0 ? 'lost' : 'duplicated', `${log}: ${textOf(counts)}`);
  };
  return { finish: () => Promise.all(logs.map(audit)) };
}

import { expect, it } from 'vitest';
import { PromisedLog } from '../../faults/everything/model.js';

function append(log: PromisedLog): void {
  log.ledger.note(log.ledger.take('key')[0]!, 'acknowledged');
}

const promisedIn = ({ ledger }: PromisedLog) => ledger.records('acknowledged').map(({ number }) => number);

it('promises after a purge what was acknowledged before the last successful backup began', () => {
  const log = new PromisedLog('orders');
  append(log);
  const [inFlight] = log.ledger.take('key');
  const succeed = log.beginBackup();
  append(log);
  succeed();
  log.beginBackup();
  log.giveUpSinceBackup();
  log.ledger.note(inFlight!, 'acknowledged');
  append(log);
  expect(promisedIn(log)).toEqual([0, 3]);
});

it('promises nothing for a backup during which the log was absent', async () => {
  const log = new PromisedLog('orders');
  append(log);
  log.beginBackup()();
  append(log);
  const succeed = log.beginBackup();
  await log.absence.during(async () => {});
  succeed();
  log.giveUpSinceBackup();
  expect(promisedIn(log)).toEqual([0]);
});

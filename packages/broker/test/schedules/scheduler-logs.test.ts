import { LogNodes } from '@commitlog/catalog/test/replicas/log-nodes.js';
import { encodeBatch } from '@commitlog/record';
import { expect, it, onTestFinished } from 'vitest';
import { SchedulerLogs, type SchedulerLogsComponents } from '../../src/schedules/scheduler-logs.js';
import { caller } from '../test-broker.js';

it('ends a read at once if the first record is in an open transaction', async () => {
  const nodes = await LogNodes.open('schedule', 'abc');
  onTestFinished(() => nodes.stop());
  const { system } = nodes;
  const { id } = await system.result(system.catalog.create('entries', {}));
  const { log } = await system.result(system.catalog.activate(id));
  const replica = await nodes.leader(log);
  const producerId = 2 ** 51;
  const transaction = { id: 'a', producerId, epoch: 0, number: 1, subject: '', deadlineMs: 2 ** 50 };
  await system.result(replica.mark({ ...transaction, kind: 'begin' }));
  const batch = encodeBatch([{ value: Buffer.from('open') }], { producerId, producerEpoch: 0, baseSequence: 0 });
  await system.result(replica.append(batch, { registersProducer: true, isTransactional: true }));

  const connected = new SchedulerLogs(log, 1, { signal: caller.signal } as SchedulerLogsComponents);
  const read = Array.fromAsync(connected.scheduleLog(replica).read(0));
  expect(await Promise.race([read, system.pass(1000).then(() => 'waiting')])).toEqual([]);
});

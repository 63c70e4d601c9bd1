import { join } from 'node:path';
import { encodeBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { afterNextCut } from '../cuts.js';
import { startedAt, valuesOf } from '../restored-node.js';

it('keeps an undecided transaction out of `default` through several restores and backups', async () => {
  const { dir } = await scratch();
  let node = await startedAt(join(dir, 'first'), { bootstrap: true });
  await node.client.logs.create('orders');
  const { broker } = node.agent.node;
  const { signal } = new AbortController();
  const deadlineMs = Date.now() + 600_000;
  const transaction = { id: 'pay', producerId: 2 ** 51, epoch: 0, number: 1, subject: 'ann', deadlineMs };
  const mark = (kind: 'begin' | 'commit') =>
    broker.mark({ name: 'default', id: 'default' }, { ...transaction, kind }, signal);
  await mark('begin');
  const principal = { kind: 'client', subject: 'ann' } as const;
  const session = broker.session({ principal, mayUse: () => true, timesForwarded: 0, signal, deadlineMs });
  const batch = encodeBatch([{ value: Buffer.from('undecided') }], {
    ...transaction,
    producerEpoch: 0,
    baseSequence: 0,
  });
  await session.append({ log: 'default' }, batch, { registersProducer: true, isTransactional: true });
  session.close();
  await node.client.log('default').append('last');
  afterNextCut(node.client, () => mark('commit'));

  for (const next of ['second', 'third', 'fourth']) {
    const run = (line: string) => typed(line.split(' '), { cwd: dir, environment: node.environment });
    expect(await run('backup backup')).toMatchObject({ status: 0 });
    expect(await run(`restore backup ${next} --node-id n1`)).toMatchObject({ status: 0 });
    await node.stop();
    node = await startedAt(join(dir, next));
    expect(await valuesOf(node, 'default')).toEqual(['last']);
  }
}, 240_000);

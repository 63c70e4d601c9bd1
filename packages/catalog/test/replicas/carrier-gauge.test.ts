import { expect, it, onTestFinished } from 'vitest';
import { LogNodes } from './log-nodes.js';

async function singleNode() {
  const carrierCapacity = { logs: 3, bytes: 4000 };
  // Each batch is a part of its own, so that a trim frees exactly its bytes.
  const nodes = await LogNodes.open('gauge', 'a', 1e6, { carriedRangeBytes: 1 }, { carrierCapacity });
  onTestFinished(() => nodes.stop());
  const create = async (name: string) => {
    // The carrier is measured a second after its last change.
    await nodes.system.pass(1200);
    return await nodes.create(name);
  };
  return { nodes, create };
}

it('begins another carrier at the limit of logs', async () => {
  const { create } = await singleNode();
  for (const name of 'abc') expect((await create(name)).carrier).toBe('carrier-1-lasting-1');
  expect((await create('d')).carrier).toBe('carrier-1-lasting-2');
});

it('begins another carrier at the limit of bytes, and returns to an emptied one', async () => {
  const { nodes, create } = await singleNode();
  const large = await create('large');
  await nodes.append(large, 'x'.repeat(4000));
  expect((await create('second')).carrier).not.toBe(large.carrier);
  await nodes.system.result((await nodes.leader(large)).trim(2));
  expect((await create('third')).carrier).toBe(large.carrier);
});

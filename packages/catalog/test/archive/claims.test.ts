import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { expect, it } from 'vitest';
import { Claims } from '../../src/archive/claims.js';
import { Rounds, type RoundsComponents } from '../../src/archive/rounds.js';
import { TestSystem } from '../logs/test-system.js';

/** The voters a, b and c, and the learner d. A node without an address is down. */
async function cluster() {
  const system = await TestSystem.open('claims');
  const { store, clock, random } = system;
  const { signal } = new AbortController();
  const bucket = new SimulatedBucket({}, system);
  const addresses: Record<string, string | undefined> = { a: 'a:1', b: 'b:1', c: 'c:1', d: 'd:1' };
  const nodes = () => Object.entries(addresses).map(([id, address]) => ({ id, address, isVoter: id !== 'd' }));
  const holds = { areReleased: async () => true };
  const claimsOf = (node: string) =>
    new Claims({ clusterId: 'id', node }, { store, holds, nodes, clock, random, signal });
  const claims = claimsOf('a');
  await system.result(claims.begin());
  const start = (node: string, address: string) => {
    addresses[node] = address;
    const components = { claims: claimsOf(node), clock, signal } as unknown as RoundsComponents;
    return system.result(new Rounds(1, components).noteAddress());
  };
  const deletesAfterAnHour = async () => {
    const noted = await system.result(claims.round());
    for (let round = noted; round < noted + 12; round += 1) await system.result(claims.renew(round, bucket));
    return await system.result(claims.mayDelete(noted));
  };
  const note = () => system.result(claims.noteAddresses({ isCurrent: true }));
  return { addresses, note, start, deletesAfterAnHour, takeOver: () => system.result(claims.takeOver(bucket)) };
}

it.each([
  { a: 'a:2', b: 'b:2', c: 'c:2' },
  { a: 'a:2', b: 'b:2', c: undefined },
  { a: 'b:1', b: 'c:1', c: 'a:1' },
])('waits for an operator when all voters have new addresses: %o', async (moved) => {
  const { addresses, note, deletesAfterAnHour, takeOver } = await cluster();
  Object.assign(addresses, moved);
  expect(await note()).toBe(false);
  expect([await deletesAfterAnHour(), await deletesAfterAnHour()]).toEqual([false, false]);
  expect(await takeOver()).toBe(1);
  expect(await deletesAfterAnHour()).toBe(true);
});

it('accepts an operator who comes before the first round', async () => {
  const { addresses, deletesAfterAnHour, takeOver } = await cluster();
  Object.assign(addresses, { a: 'a:2', b: 'b:2', c: 'c:2' });
  await takeOver();
  expect(await deletesAfterAnHour()).toBe(true);
});

it('does not take a node that stops for a move', async () => {
  const { addresses, deletesAfterAnHour } = await cluster();
  Object.assign(addresses, { a: undefined, b: undefined, c: undefined });
  await deletesAfterAnHour();
  addresses.a = 'a:1';
  expect(await deletesAfterAnHour()).toBe(true);
});

it('keeps deleting if the nodes get new addresses one after another, within a round', async () => {
  const { start, deletesAfterAnHour } = await cluster();
  for (const node of ['a', 'b', 'c']) await start(node, `${node}:2`);
  expect(await deletesAfterAnHour()).toBe(true);
});

import type { CopiedCatalog } from '@commitlog/catalog';
import { TestSystem } from '@commitlog/catalog/test/logs/test-system.js';
import { expect, it, vi } from 'vitest';
import { LogIndex } from '../../src/logs/log-index.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

it('lists small logs, and not their carrier', async () => {
  const system = await TestSystem.open('share');
  system.smallBytesMax = 2000;
  for (const name of ['milk', 'tea', 'water']) {
    const { id } = await system.result(system.catalog.create(name, {}));
    expect((await system.result(system.catalog.activate(id, 'a'))).log.carrier).toBeDefined();
  }
  const ofGroups = new LogIndex({ store: system.store, clock: system.clock, logger, onChange() {}, onPurged() {} });
  await system.result(ofGroups.loaded());
  expect([...ofGroups.all()].map(({ name }) => name).sort()).toEqual(['default', 'milk', 'tea', 'water']);
  ofGroups.close();
});

it('counts only changes that create or delete a topic', async () => {
  const system = await TestSystem.open('topics');
  const { catalog, store, clock } = system;
  const onChange = vi.fn<() => void>();
  const index = new LogIndex({ store, clock, logger, onChange, onPurged() {} });
  await system.result(index.loaded());
  const countAfter = async (change: Promise<unknown>): Promise<number> => {
    onChange.mockClear();
    await system.result(change);
    await system.pass(100);
    expect(onChange).toHaveBeenCalled();
    return index.topicChanges;
  };
  expect(await countAfter(catalog.create('orders', {}))).toBe(1);
  expect(await countAfter(catalog.activate(index.named('orders')[0]!.id, 'a'))).toBe(1);
  expect(await countAfter(catalog.create('users/ada', {}))).toBe(1);
  expect(await countAfter(catalog.delete('orders'))).toBe(2);
  index.close();
});

it("matches a partition's dead letters by their own name, their shared name and a prefix", async () => {
  const system = await TestSystem.open('patterns');
  const index = new LogIndex({ store: system.store, clock: system.clock, logger, onChange() {}, onPurged() {} });
  const settings = { retention: {} };
  const logs = [
    { id: 'source', name: 'orders/0', partition: { of: 'whole', index: 0, count: 1 }, settings },
    { id: 'letters', name: 'orders/0.dead', deadLettersOf: 'source', settings },
  ];
  await system.result(index.read(logs as unknown as CopiedCatalog['logs']));
  const matching = (pattern: string) => ['source', 'letters'].filter((id) => index.matches(id, [pattern]));
  expect(['orders', 'orders/0.dead', 'orders.dead', 'orders/*'].map(matching)).toEqual([
    ['source'],
    ['letters'],
    ['letters'],
    ['source', 'letters'],
  ]);
});

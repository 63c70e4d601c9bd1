import { TestSystem } from '@commitlog/catalog/test/logs/test-system.js';
import { expect, it } from 'vitest';
import { LogIndex } from '../../src/logs/log-index.js';

it('lists small logs, and not their carrier', async () => {
  const system = await TestSystem.open('share');
  system.smallBytesMax = 2000;
  for (const name of ['milk', 'tea', 'water']) {
    const { id } = await system.result(system.catalog.create(name, {}));
    expect((await system.result(system.catalog.activate(id, 'a'))).log.carrier).toBeDefined();
  }
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const ofGroups = new LogIndex({ store: system.store, clock: system.clock, logger, onChange() {}, onPurged() {} });
  await system.result(ofGroups.loaded());
  expect([...ofGroups.all()].map(({ name }) => name).sort()).toEqual(['default', 'milk', 'tea', 'water']);
  ofGroups.close();
});

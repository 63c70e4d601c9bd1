import { expect, it } from 'vitest';
import type { SystemCatalog } from '../../src/catalog.js';
import { TestSystem } from './test-system.js';

async function inCatalog(test: (catalog: SystemCatalog) => Promise<void>): Promise<void> {
  const system = await TestSystem.open('dead letters');
  await system.result(test(system.catalog));
}

async function namesIn(catalog: SystemCatalog, isDeleted = false): Promise<string[]> {
  return (await catalog.list({ prefix: 'o', isDeleted })).logs.map(({ name }) => name);
}

async function retentionOf(catalog: SystemCatalog, name: string): Promise<object | undefined> {
  return (await catalog.find(name))?.log.settings.retention;
}

it('creates one log with the settings and type of its source, but no time to live', () =>
  inCatalog(async (catalog) => {
    const { id } = await catalog.create('orders', { replicas: 1 }, { contentType: 'application/json', ttlSeconds: 9 });
    const [one, other] = await Promise.all([catalog.openDeadLetters(id), catalog.openDeadLetters(id)]);
    expect(one).toMatchObject({ id: other.id, name: 'orders.dead', deadLettersOf: id, settings: { replicas: 1 } });
    expect(one.stream).toEqual({ contentType: 'application/json' });
    expect(await catalog.openDeadLetters('default')).toEqual(await catalog.openDeadLetters('default'));
  }));

it.each(['o'.repeat(128), 'o'.repeat(249), `${`${'o'.repeat(127)}/`.repeat(3)}${'o'.repeat(126)}/o`, 'o.'])(
  'finds a name if ".dead" cannot follow that of the source (%#)',
  (name) =>
    inCatalog(async (catalog) => {
      const { id } = await catalog.create(name, {});
      const letters = await catalog.openDeadLetters(id);
      expect((await catalog.find(letters.name))?.log.deadLettersOf).toBe(id);
    }),
);

it("neither uses nor deletes a user's log with the name", () =>
  inCatalog(async (catalog) => {
    const own = await catalog.create('orders.dead', {});
    const { id } = await catalog.create('orders', {});
    expect((await catalog.openDeadLetters(id)).name).toBe(`orders.${id.slice(0, 8)}.dead`);
    await catalog.purge(await catalog.delete('orders'));
    expect((await catalog.list({ prefix: 'o' })).logs).toEqual([own]);
    expect(await namesIn(catalog, true)).toEqual([]);
  }));

it.each(['this', 'an earlier'])('a log of %s release follows a deletion and an undeletion', (release) =>
  inCatalog(async (catalog) => {
    const { id } = await catalog.create('orders', {});
    const letters = await (release === 'this'
      ? catalog.openDeadLetters(id)
      : catalog.create('orders.dead', {}, { deadLettersOf: id }));
    await catalog.delete('orders');
    expect(await namesIn(catalog)).toEqual([]);
    await catalog.openDeadLetters((await catalog.create('orders', {})).id);
    await catalog.undelete(id, 'old');
    expect(await namesIn(catalog)).toEqual(['old', 'old.dead', 'orders', 'orders.dead']);
    expect(await catalog.openDeadLetters(id)).toEqual({ ...letters, name: 'old.dead' });
  }),
);

it('does not bring back dead letters that a user has deleted', () =>
  inCatalog(async (catalog) => {
    const { id } = await catalog.create('orders', {});
    await catalog.delete((await catalog.openDeadLetters(id)).name);
    await catalog.delete('orders');
    await catalog.undelete(id);
    expect(await namesIn(catalog)).toEqual(['orders']);
  }));

it('leaves no log behind if the source is deleted during the creation', () =>
  inCatalog(async (catalog) => {
    const { id } = await catalog.create('orders', {});
    await Promise.allSettled([catalog.openDeadLetters(id), catalog.delete('orders')]);
    expect(await namesIn(catalog)).toEqual([]);
  }));

it('follows the expiry of its source', async () => {
  const system = await TestSystem.open('expiry');
  const { catalog, clock } = system;
  const stream = { contentType: 'text/plain', expiresAtMs: clock.wallMs() + 5000 };
  const { entry } = await system.result(catalog.openStream('orders', stream));
  await system.result(catalog.openDeadLetters(entry.log.id));
  await system.pass(5000);
  await system.result(catalog.create('orders', {}));
  expect(await system.result(namesIn(catalog, true))).toEqual(['orders', 'orders.dead']);
});

const limits = (maxAgeMs: number, maxBytes: number) => ({ maxAgeMs, maxBytes });

it.each([
  ['follows raised limits', limits(5, 5), limits(8, 9), limits(8, 9)],
  ['does not follow a lowered limit', limits(5, 5), limits(1, 9), limits(5, 9)],
  ['follows a removed limit', limits(5, 5), { maxBytes: 1 }, { maxBytes: 5 }],
  ['keeps its own higher limits', { maxAgeMs: 20 }, limits(9, 9), { maxAgeMs: 20 }],
  ['keeps its own lower limits while those of the source do not rise', limits(2, 2), limits(5, 4), limits(2, 2)],
])('%s', (_, own, ofSource, expected) =>
  inCatalog(async (catalog) => {
    await catalog.openDeadLetters((await catalog.create('orders', { retention: limits(5, 5) })).id);
    await catalog.openDeadLetters((await catalog.change('orders.dead', { retention: own })).id);
    await catalog.change('orders', { retention: ofSource });
    expect(await retentionOf(catalog, 'orders.dead')).toEqual(expected);
    expect(await retentionOf(catalog, 'orders.dead.dead')).toEqual(expected);
  }),
);

it('follows a raised limit of a partitioned log', () =>
  inCatalog(async (catalog) => {
    const settings = { retention: limits(5, 5) };
    const { partitioned, logs } = await catalog.partitioned.open('orders', { count: 20, settings });
    for (const log of logs) await catalog.openDeadLetters(log!.id);
    await catalog.partitioned.change(partitioned!.id, { retention: limits(9, 1) });
    for (const log of logs) expect(await retentionOf(catalog, `${log!.name}.dead`)).toEqual(limits(9, 5));
  }));

it('follows a limit that is raised during the creation', () =>
  inCatalog(async (catalog) => {
    const { id } = await catalog.create('orders', { retention: limits(5, 5) });
    await Promise.all([catalog.openDeadLetters(id), catalog.change('orders', { retention: {} })]);
    expect(await retentionOf(catalog, 'orders.dead')).toEqual({});
  }));

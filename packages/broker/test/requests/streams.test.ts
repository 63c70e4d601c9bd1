import { LogChanges } from '@commitlog/catalog';
import { LogNodes } from '@commitlog/catalog/test/replicas/log-nodes.js';
import { KvError } from '@commitlog/kv';
import { afterEach, expect, it } from 'vitest';
import { brokerWith, caller } from '../test-broker.js';

let nodes: LogNodes;

afterEach(() => nodes.stop());

/** A log with the record `first`, and the streams of the only node. */
async function open(seed: string) {
  nodes = await LogNodes.open(seed, 'a', 2000);
  const { system } = nodes;
  const { catalog, clock, random } = system;
  const logs = { catalog, replicas: nodes.running.get('a')!.replicas, changes: new LogChanges({ clock }) };
  const { streams } = brokerWith({ self: 'a', clock, random, logs }).session(caller);
  const post = (value: string) =>
    system.result(
      streams.append('orders', { records: [{ value: Buffer.from(value) }], contentType: 'application/octet-stream' }),
    );
  const log = await nodes.create('orders');
  await system.result(streams.find('orders', { isCurrent: true }));
  return { log, catalog, post };
}

it('refuses a POST if its log is deleted before the name is confirmed', async () => {
  const { catalog, post } = await open('deleted');
  const isNamed = catalog.isNamed.bind(catalog);
  catalog.isNamed = async (log) => {
    await nodes.system.catalog.delete('orders');
    return await isNamed(log);
  };
  await expect(post('late')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

it('stores a POST once if its log is deleted and undeleted meanwhile', async () => {
  const { log, catalog, post } = await open('undeleted');
  const isNamed = catalog.isNamed.bind(catalog);
  catalog.isNamed = async (recent) => {
    await catalog.delete('orders');
    const answer = await isNamed(recent);
    await catalog.undelete(log.id);
    return answer;
  };
  const result = await post('once');
  expect(await nodes.valuesOf(log)).toEqual(['first', 'once']);
  expect(result).toMatchObject({ outcome: 'appended', end: 2 });
});

it.each(['isNamed', 'find'] as const)('does not call a stored POST refused if %s fails', async (step) => {
  const { log, catalog, post } = await open('unconfirmed');
  catalog.isNamed = async () => false;
  catalog[step] = (): Promise<never> => Promise.reject(new KvError('unavailable', 'no leader'));
  await expect(post('stored')).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
  expect(await nodes.valuesOf(log)).toEqual(['first', 'stored']);
});

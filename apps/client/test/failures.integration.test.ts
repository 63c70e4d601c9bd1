import { createTestCluster } from '@commitlog/agent';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect, text } from '../src/index.js';

const patiently = { timeout: 120_000 };

test('all logs continue when one of three zones is lost', { timeout: 300_000 }, async () => {
  const zones = { n1: 'a', n2: 'a', n3: 'b', n4: 'b', n5: 'c', n6: 'c' } as Record<string, string>;
  await using cluster = await createTestCluster({ nodes: 1, settings: { zone: 'a' } });
  for (const [node, zone] of Object.entries(zones).slice(1)) await cluster.startNode(node, { zone });
  const { node } = cluster.agents.get('n6')!;
  const zonesOfVoters = () =>
    [node.log, node.system.opened].map((group) => {
      const { voters = [], outgoing = [] } = group?.member.status.configuration.configuration ?? {};
      return [...voters, ...outgoing]
        .map((member) => zones[member.split('@')[0]!]!)
        .sort()
        .join('');
    });
  await expect.poll(zonesOfVoters, patiently).toEqual(['abc', 'abc']);
  // A node stores its zone only after it has joined.
  await expect.poll(() => Object.fromEntries(node.zones), patiently).toEqual(zones);
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2min' });
  const names = ['default', ...Array.from({ length: 12 }, (_, at) => `log-${at}`)];
  for (const name of names.slice(1)) await client.logs.create(name);
  await Promise.all(names.map((name) => client.log(name).append('before')));

  await Promise.all(['n1', 'n2'].map((lost) => cluster.stopNode(lost)));
  for (const name of names) {
    const atLeast = await client.log(name).append('after');
    const values: string[] = [];
    for await (const { value } of client.log(name).read({ atLeast })) values.push(value);
    expect(values).toEqual(['before', 'after']);
  }
});

test('a node acknowledges nothing after a failed fsync of the log "default", and stops serving', async () => {
  let isBroken = false;
  let failedSyncs = 0;
  const open = nodeFiles.open.bind(nodeFiles);
  const spy = vi.spyOn(nodeFiles, 'open').mockImplementation(async (path, ...rest) => {
    const file = await open(path, ...rest);
    const sync = file.sync.bind(file);
    file.sync = async () => {
      if (!isBroken || !/logs\/default\/.*\.log$/.test(path)) return await sync();
      failedSyncs += 1;
      throw Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO' });
    };
    return file;
  });
  onTestFinished(() => spy.mockRestore());
  const errors: string[] = [];
  const logger = {
    debug() {},
    info() {},
    warn() {},
    error: (_: unknown, message: string) => void errors.push(message),
  };
  await using cluster = await createTestCluster({ nodes: 1, logger });
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min' });
  const log = client.log('default');
  await log.append('before');

  isBroken = true;
  const abort = new AbortController();
  const appended = log.append('after', { signal: abort.signal });
  await expect
    .poll(() => errors, patiently)
    .toContain('this node has failed permanently, and no longer serves requests');
  abort.abort();
  await expect(appended).rejects.toMatchObject({ outcome: 'unknown' });
  expect(failedSyncs).toBe(1);
});

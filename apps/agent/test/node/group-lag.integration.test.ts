import { expect, it, onTestFinished } from 'vitest';
import { createTestCluster } from '../../src/node/test-cluster.js';

it.each([
  ['a small log', {}],
  ['a log with its own group', { 'small-log.max-bytes': 0 }],
])('stops reporting the lag in %s when it is deleted', async (_, settings) => {
  const cluster = await createTestCluster({ nodes: 1, settings: { 'http.addr': '127.0.0.1:0', ...settings } });
  onTestFinished(() => cluster.stop());
  const agent = await cluster.leader();
  const send = async (method: string, path: string, body = ''): Promise<void> => {
    const response = await fetch(`${agent.httpUrl}/${path}`, {
      method,
      body,
      headers: { 'content-type': 'text/plain' },
    });
    if (!response.ok) throw new Error(await response.text());
  };
  await send('PUT', 'streams/orders', 'tea');
  await send('POST', 'console/reset-group?group=billing&log=orders&to=start');
  await expect
    .poll(() => agent.node.groupLags())
    .toEqual([{ group: 'billing', log: 'orders', lag: 1, unfinished: 1, skipped: 0 }]);

  await send('DELETE', 'streams/orders');
  await expect.poll(() => agent.node.groupLags()).toEqual([]);
});

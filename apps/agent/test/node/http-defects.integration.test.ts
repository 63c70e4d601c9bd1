import { once } from 'node:events';
import { request } from 'node:http';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createTestCluster } from '../../src/node/test-cluster.js';

const headers = { 'content-type': 'text/plain' };

test('counts internal errors of HTTP requests, but not clients that disconnect or send long names', async () => {
  const cluster = await createTestCluster({ nodes: 1, settings: { 'http.addr': '127.0.0.1:0' } });
  onTestFinished(() => cluster.stop());
  const { httpUrl, adminAddress, node } = await cluster.leader();
  const url = `${httpUrl}/streams/orders`;
  await fetch(url, { method: 'PUT', headers });

  const upload = request(url, { method: 'POST', headers: { ...headers, expect: '100-continue' } });
  upload.on('error', () => {});
  await once(upload, 'continue');
  upload.write('tea', () => upload.destroy());

  const read = vi.spyOn(node.streams, 'read');
  const poll = request(`${url}?offset=-1&live=long-poll`).end();
  poll.on('error', () => {});
  await vi.waitFor(() => expect(read).toHaveBeenCalled(), 60_000);
  poll.destroy();
  await vi.waitFor(() => expect(read.mock.lastCall![2].signal.aborted).toBe(true), 60_000);
  await Promise.allSettled(read.mock.results.map(({ value }) => value));

  expect((await fetch(url + 's'.repeat(3000))).status).toBe(404);

  vi.spyOn(node.streams, 'append').mockRejectedValueOnce(new TypeError('a planted defect'));
  expect((await fetch(url, { method: 'POST', headers, body: 'tea' })).status).toBe(500);
  const metrics = await (await fetch(`http://${adminAddress}/metrics`)).text();
  expect(/^commitlog_problems_total\{kind="defect"\} (\d+)$/m.exec(metrics)?.[1]).toBe('1');
});

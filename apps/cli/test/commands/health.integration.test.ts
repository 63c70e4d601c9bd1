import { createTestCluster } from '@commitlog/agent';
import { expect, it } from 'vitest';
import { typed } from '../command-line.js';

it('tells whether the agent on this machine is healthy', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  const { port } = new URL(`http://${(await cluster.leader()).adminAddress}`);
  const environment = { COMMITLOG_ADMIN_ADDR: `0.0.0.0:${port}` };
  expect(await typed(['health'], { environment })).toEqual({
    status: 0,
    out: `the agent at 127.0.0.1:${port} is healthy\n`,
    err: '',
  });
  expect(await typed(['health', '--admin-addr', `:${port}`])).toMatchObject({ status: 0 });
  await cluster.stop();
  const stopped = await typed(['health', '--json'], { environment });
  expect(stopped).toMatchObject({ status: 1, err: '' });
  expect(JSON.parse(stopped.out)).toEqual({ isHealthy: false, why: expect.stringContaining('ECONNREFUSED') });
});

it('refuses an invalid address', async () => {
  const wrong = { status: 2, out: '', err: expect.stringContaining('Expected host:port') };
  expect(await typed(['health', '--admin-addr', '7655'])).toMatchObject(wrong);
  expect(await typed(['health'], { environment: { COMMITLOG_ADMIN_ADDR: 'n1:99999' } })).toMatchObject(wrong);
});

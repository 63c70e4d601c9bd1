import { request } from 'node:http';
import { ApiChannel, ChannelCredentials, logV1, manyLogsV1 } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';

const headers = { 'content-type': 'text/plain' };
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3, settings: { 'http.addr': '127.0.0.1:0' } });
  const { httpUrl } = cluster.agents.get('n1')!;
  await fetch(`${httpUrl}/streams/orders`, { method: 'PUT', headers, body: 'tea' });
});
afterAll(() => cluster.stop());

/** The labels and values of a metric. */
async function samplesOf({ adminAddress }: Agent, name: string): Promise<string[]> {
  const lines = (await (await fetch(`http://${adminAddress}/metrics`)).text()).split('\n');
  return lines.filter((line) => line.startsWith(name)).map((line) => line.slice(name.length).trim());
}

test("counts each batch once, on the client's node, while its stream is open", async () => {
  const agents = [...cluster.agents.values()];
  for (const { address: target } of agents) {
    const channel = new ApiChannel({ target }, { credentials: ChannelCredentials.createInsecure() });
    onTestFinished(() => channel.close());
    const one = channel.client(logV1.LogDefinition).append();
    const many = channel.client(manyLogsV1.ManyLogsDefinition).appendMany();
    const responses = [one, many].map((stream) => stream[Symbol.asyncIterator]());
    for (const [at, log] of ['orders', 'missing'].entries()) {
      const value = { log, batch: encodeBatch([{ value: Buffer.from('tea') }]) };
      await one.write(value);
      await many.write({ number: BigInt(at), action: { $case: 'append', value } });
      await Promise.all(responses.map((each) => each.next()));
    }
  }
  for (const agent of agents) {
    expect(await samplesOf(agent, 'commitlog_append_seconds_count')).toEqual(['2']);
    expect(await samplesOf(agent, 'commitlog_append_errors_total')).toEqual(['{code="LOG_NOT_FOUND"} 2']);
  }
});

test('counts HTTP requests by operation and status, and times all but live reads', async () => {
  const agent = cluster.agents.get('n2')!;
  const url = `${agent.httpUrl}/streams/orders`;
  await fetch(url, { method: 'POST', headers, body: 'tea' });
  await fetch(`${url}-missing`);
  await fetch(url, { method: 'PATCH' });
  await fetch(`${agent.httpUrl}/missing`);
  const read = vi.spyOn(agent.node.streams, 'read');
  const poll = request(`${url}?offset=now&live=long-poll`).end();
  poll.on('error', () => {});
  await vi.waitFor(() => expect(read).toHaveBeenCalled(), 60_000);
  poll.destroy();

  await expect
    .poll(() => samplesOf(agent, 'commitlog_http_requests_total'), { timeout: 60_000 })
    .toEqual([
      '{operation="append",status="204"} 1',
      '{operation="read",status="404"} 1',
      '{operation="other",status="404"} 2',
      '{operation="follow",status="499"} 1',
    ]);
  expect(await samplesOf(agent, 'commitlog_http_seconds_count')).toEqual([
    '{operation="append"} 1',
    '{operation="read"} 1',
    '{operation="other"} 2',
  ]);
});

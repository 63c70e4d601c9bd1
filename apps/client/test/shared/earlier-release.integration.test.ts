import { logV1 } from '@commitlog/api';
import { expect, onTestFinished, test } from 'vitest';
import { connect, text } from '../../src/index.js';
import { newServer, response, serveOnly, storedBatch } from '../fake-server.js';

test('appends to several logs of a server that has no shared calls, and reads them', async () => {
  const server = newServer();
  const ends = new Map<string, number>();
  serveOnly(server, logV1.LogDefinition, {
    getServers: () => ({ term: 1n, servers: [{ id: 'n1', rpcAddr: `127.0.0.1:${server.port}`, isLeader: true }] }),
    openProducer: () => logV1.OpenProducerResponse.fromPartial({ producerId: 1n, epoch: 1, inFlightMax: 5 }),
    append: async (requests, _context, responses) => {
      for await (const { log } of requests) {
        const end = ends.get(log) ?? 0;
        ends.set(log, end + 1);
        await responses.write({ result: { $case: 'appended', value: appendedAt(end) } });
      }
    },
    read: async ({ log }, _context, responses) => {
      const end = ends.get(log) ?? 0;
      await responses.write(response(storedBatch(0, end), end));
    },
  });
  await server.start();
  onTestFinished(() => server.stop(0));
  const address = `127.0.0.1:${server.port}`;
  const client = await connect({ servers: address, insecure: true, lazy: true, codec: text(), deadline: '1min' });
  onTestFinished(() => client.close());
  // Four of them try to share a call.
  const logs = Array.from({ length: 12 }, (_, at) => client.log(`orders/${at}`));
  for (const offset of [0, 1]) {
    const appended = await Promise.all(logs.map((log) => log.append(`${offset}`)));
    expect(appended.map((each) => each.offset)).toEqual(logs.map(() => offset));
  }
  const reads = logs.map(async (log) => {
    const values: string[] = [];
    for await (const { value } of log.read()) values.push(value);
    expect(values).toEqual(['0', '1']);
  });
  await Promise.all(reads);
});

function appendedAt(offset: number): logV1.Appended {
  return logV1.Appended.fromPartial({ baseOffset: BigInt(offset), term: 1n, appendTimeMs: 1n });
}

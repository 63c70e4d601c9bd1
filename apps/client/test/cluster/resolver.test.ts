import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { ApiChannel, ChannelCredentials, logV1 } from '@commitlog/api/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Directory } from '../../src/cluster/directory.js';
import { serveDirectory } from '../../src/cluster/resolver.js';

test('failed attempts to connect cause no calls while there is no connection', async () => {
  let attempts = 0;
  const server = createServer((socket) => {
    attempts += 1;
    socket.destroy();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const ask = vi.fn<() => Promise<never>>(() => Promise.reject(new Error('no connection')));
  const directory = new Directory([`127.0.0.1:${(server.address() as AddressInfo).port}`], {
    ask,
    pause: async () => {},
  });
  const { target, forget } = serveDirectory(directory);
  const channel = new ApiChannel({ target }, { credentials: ChannelCredentials.createInsecure() });
  onTestFinished(() => {
    channel.close();
    forget();
    server.close();
  });
  await expect(channel.client(logV1.LogDefinition).getServers({})).rejects.toThrow('cannot reach any server');
  await expect.poll(() => attempts).toBeGreaterThan(2);
  expect(ask).not.toHaveBeenCalled();
});

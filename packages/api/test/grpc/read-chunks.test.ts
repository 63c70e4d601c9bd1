import { once } from 'node:events';
import * as net from 'node:net';
import * as tls from 'node:tls';
import { describe, expect, it } from 'vitest';
import { readChunks } from '../../src/grpc/read-chunks.js';
import { TestCa } from '../certificates.js';
import { closeAfterTest, eventually } from '../rig.js';

/** The two ends of a connection. TLS runs on an existing socket, as it does between nodes. */
async function connection(isSecure: boolean): Promise<{ accepted: net.Socket; dialed: net.Socket }> {
  const ca = await TestCa.create();
  const server = isSecure ? tls.createServer(await ca.issue('n1')) : net.createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = net.connect((server.address() as net.AddressInfo).port, '127.0.0.1');
  const dialed = isSecure ? tls.connect({ socket, ca: ca.pem, checkServerIdentity: () => undefined }) : socket;
  const [accepted] = (await once(server, isSecure ? 'secureConnection' : 'connection')) as [net.Socket];
  closeAfterTest(() => {
    accepted.destroy();
    dialed.destroy();
    server.close();
  });
  return { accepted, dialed };
}

const sent = Buffer.from(Uint32Array.from({ length: 1_000_000 }, (_, at) => at).buffer);

describe.each([
  ['with TLS', true],
  ['without TLS', false],
])('%s', (_, isSecure) => {
  it.each([
    ['accepted', 'dialed'],
    ['dialed', 'accepted'],
  ] as const)('the %s socket gets all bytes in order, most in one buffer, and then the end', async (to, from) => {
    const { [to]: reader, [from]: writer } = await connection(isSecure);
    // Two chunks wait in the stream.
    for (const start of [0, 10]) {
      writer.write(sent.subarray(start, start + 10));
      await eventually(() => reader.readableLength === start + 10, 'the bytes have arrived');
    }
    writer.write(sent.subarray(20, 200_000));
    await eventually(() => reader.readableLength >= reader.readableHighWaterMark, 'the socket has stopped reading');
    writer.end(sent.subarray(200_000));
    const [copies, memory] = [[] as Buffer[], new Set<ArrayBufferLike>()];
    readChunks(reader, (chunk) => {
      copies.push(Buffer.from(chunk));
      memory.add(chunk.buffer);
    });
    await once(reader, 'end');
    expect(Buffer.concat(copies).equals(sent)).toBe(true);
    expect(memory.size).toBeLessThan(copies.length / 4);
  });
});

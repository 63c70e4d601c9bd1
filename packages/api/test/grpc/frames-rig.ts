import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { ServerCredentials } from '@grpc/grpc-js';
import type { Identity, TestCa } from '../certificates.js';
import { closeAfterTest } from '../rig.js';

/** A server that gives each of its connections to the test. */
export async function rawServer(onSocket: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => {
    closeAfterTest(() => void socket.destroy());
    onSocket(socket.on('error', () => {}).setNoDelay(true));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  closeAfterTest(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Mutual TLS that accepts the protocol of every client. */
export class AnyProtocol extends ServerCredentials {
  constructor(ca: TestCa, identity: Identity) {
    const ALPNCallback = ({ protocols }: { protocols: string[] }): string | undefined => protocols[0];
    super({ requestCert: true, rejectUnauthorized: true, ALPNCallback }, { ca: ca.pem, ...identity });
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other;
  }
}

import { createSocket, type Socket } from 'node:dgram';

/*
 * Without /proc, Node cannot tell a process from a later one with the same id. So a process binds a
 * UDP port on loopback, which the kernel frees only when the process ends. If another process can
 * bind that port, the first one has ended. No packet is sent, so a process that is suspended or
 * busy still counts as alive, and no clock is involved.
 */

/** Two probes of one port at the same time would take each other for its owner. */
const probes = new Map<number, Promise<boolean>>();

/** Binds a free port until this process ends. Returns `undefined` if the system refuses. */
export async function bindLivenessPort(): Promise<number | undefined> {
  return (await bind(0))?.unref().address().port;
}

/** Returns false if the port is in use, and also if the system refuses for another reason. */
export function isPortFree(port: number): Promise<boolean> {
  return probes.getOrInsertComputed(port, () => probe(port).finally(() => probes.delete(port)));
}

async function probe(port: number): Promise<boolean> {
  const socket = await bind(port);
  if (socket === undefined) return false;
  await new Promise<void>((resolve) => socket.close(resolve));
  return true;
}

function bind(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    const refuse = (): void => void socket.close(() => resolve(undefined));
    socket.once('error', refuse);
    // Without `exclusive`, the workers of `node:cluster` would share one socket.
    socket.bind({ address: '127.0.0.1', port, exclusive: true }, () => {
      // A failure to receive a stray packet must not free the port.
      resolve(socket.off('error', refuse).on('error', () => {}));
    });
  });
}

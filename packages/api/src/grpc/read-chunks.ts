import type { Socket } from 'node:net';

/** As much as Node.js reads at once. */
const chunkBytesMax = 64 * 1024;

/**
 * Reads a socket until it ends, into one buffer if possible. With TLS, Node.js otherwise allocates
 * a buffer for every 16 KiB, and passes it through a stream.
 *
 * @param onChunk must copy the bytes that it keeps, and must not throw
 */
export function readChunks(socket: Socket, onChunk: (chunk: Buffer) => void): void {
  let isTried = false;
  socket.on('data', (chunk: Buffer) => {
    onChunk(chunk);
    // Later bytes would overtake those that wait in the stream.
    if (isTried || socket.readableLength > 0) return;
    isTried = true;
    trySetOnread(socket, onChunk);
  });
  socket.resume();
}

/**
 * Does what the option `onread` of `net.connect` does. Node.js does not offer it for accepted
 * sockets, nor for TLS on an existing one. So this uses members that are not in its API, and does
 * nothing without them. read-chunks.test.ts fails then.
 */
function trySetOnread(socket: Socket, onChunk: (chunk: Buffer) => void): void {
  const { _handle: handle } = socket as { _handle?: { useUserBuffer?(buffer: Buffer): void } | null };
  const symbols = Object.getOwnPropertySymbols(socket);
  const bufferKey = symbols.find(({ description }) => description === 'kBuffer');
  const callbackKey = symbols.find(({ description }) => description === 'kBufferCb');
  if (handle?.useUserBuffer === undefined || bufferKey === undefined || callbackKey === undefined) return;
  const buffer = Buffer.allocUnsafeSlow(chunkBytesMax);
  Object.assign(socket, {
    [bufferKey]: buffer,
    [callbackKey]: (bytes: number): void => {
      onChunk(buffer.subarray(0, bytes));
    },
  });
  handle.useUserBuffer(buffer);
}

import { constants, createReadStream, fstatSync, open, readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { isatty, ReadStream } from 'node:tty';
import { promisify } from 'node:util';
import type { Input } from '../world.js';

const chunkBytes = 256 * 1024;

/** Names of standard input. Linux cannot open them when standard input is a socket. */
const standardInputs = ['/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'];

export const standardInput: Input = {
  // Read lazily: a process that has accessed the stream does not end before the stream does.
  get isTerminal() {
    return process.stdin.isTTY === true;
  },
  // For a directory, `process.stdin` is an empty stream and reports no error.
  chunks: () =>
    fstatSync(0).isDirectory() ? createReadStream('', { fd: 0, autoClose: false }) : endAfterSignals(process.stdin),
  preview: () => preview(0, positionOf(0)),
};

/**
 * Opens a file, named pipe, process substitution or device. Rejects with the error of the file
 * system.
 */
export async function openInput(path: string): Promise<Input> {
  if (standardInputs.includes(path)) return standardInput;
  // Without O_NONBLOCK, opening a named pipe blocks a thread until a writer comes, and the process
  // cannot end before.
  const fd = await promisify(open)(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const isTerminal = isatty(fd);
  return {
    isTerminal,
    chunks: () => {
      if (isTerminal) return new ReadStream(fd);
      if (fstatSync(fd).isFIFO()) return endAfterSignals(new Socket({ fd, readable: true, writable: false }));
      return createReadStream('', { fd, highWaterMark: chunkBytes });
    },
    preview: () => preview(fd, 0),
  };
}

/**
 * Ends only after the listeners of pending signals have run. Ctrl-C also ends the writer of a pipe,
 * often within a record, and the event loop reports the end of the pipe before the signal.
 */
async function* endAfterSignals(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* chunks;
  // The first wait ends the current turn of the event loop. The next turn polls for signals again.
  await setImmediate();
  await setImmediate();
}

/** Reads a regular file up to its present end. Leaves the position of the descriptor as it is. */
function preview(fd: number, start: number | undefined): AsyncIterable<Uint8Array> | undefined {
  const stats = fstatSync(fd);
  const { size } = stats;
  if (!stats.isFile() || start === undefined || start >= size) return undefined;
  return createReadStream('', { fd, start, end: size - 1, autoClose: false, highWaterMark: chunkBytes });
}

/** The position of a descriptor, which Linux shows in /proc; `undefined` on other systems. */
function positionOf(fd: number): number | undefined {
  try {
    const [, position] = /^pos:\s+(\d+)$/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8')) ?? [];
    return position === undefined ? undefined : Number(position);
  } catch {
    return undefined;
  }
}

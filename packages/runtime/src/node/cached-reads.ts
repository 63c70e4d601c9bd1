import { loadFfi } from './ffi.js';

/*
 * A trip to the thread pool costs many times as much as a small read from the page cache, and can
 * wait behind fsyncs. A synchronous read would block the process whenever the bytes are on the
 * disk. On Linux, preadv2(2) with RWF_NOWAIT avoids both: it copies only what is cached.
 */

/** From `linux/fs.h`. */
const noWait = 8;
/** A larger read is worth a thread, which copies while the event loop does other work. */
const readBytesMax = 64 * 1024;
/** After this much, reads wait for the next turn, so that a long scan lets other work run. */
const turnBytesMax = 1024 * 1024;
/** A smaller read counts as this much. */
const countedBytesMin = 2048;

/** Returns the number of bytes that it has copied. */
type Copy = (descriptor: number, into: Uint8Array, position: number) => number;

interface Turn {
  bytes: number;
  /** Absent once the turn has begun. */
  begins: Promise<void> | undefined;
}

/** Taken now, so that a test which fakes its timers later does not stop all reads. */
const inNextTurn = setImmediate;
const copyNothing: Copy = () => 0;
/** Loaded for the first read, because most programs with this module make none. */
let copy: Copy | undefined;
/** The last turn of the event loop that has reads. */
let last: Turn = { bytes: 0, begins: undefined };

/**
 * Fills the start of `into` from the page cache, without waiting for the disk.
 *
 * @returns the number of bytes. The caller must read the rest in the thread pool, which also finds
 *   the end of the file and reports errors
 */
export function readCached(descriptor: number, into: Uint8Array, position: number): number | Promise<number> {
  if (into.length === 0 || into.length > readBytesMax) return 0;
  copy ??= loadCopy();
  if (copy === copyNothing) return 0;
  if (last.bytes >= turnBytesMax) last = turnAfter(last);
  last.bytes += Math.max(into.length, countedBytesMin);
  return last.begins?.then(() => copy!(descriptor, into, position)) ?? copy(descriptor, into, position);
}

function turnAfter(previous: Turn): Turn {
  const turn: Turn = { bytes: 0, begins: undefined };
  turn.begins = (async () => {
    await previous.begins;
    await new Promise((resolve) => inNextTurn(resolve));
    turn.begins = undefined;
  })();
  return turn;
}

function loadCopy(): Copy {
  // The types below are those of 64-bit Linux.
  const isSupported = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch);
  try {
    const ffi = isSupported ? loadFfi() : undefined;
    if (ffi === undefined) return copyNothing;
    const signature = { arguments: ['i32', 'pointer', 'i32', 'i64', 'i32'], return: 'i64' } as const;
    const preadv2 = ffi.dlopen(null).lib.getFunction('preadv2', signature);
    /** A `struct iovec`: an address and a length. */
    const vector = new BigUint64Array(new ArrayBuffer(16));
    return (descriptor, into, position) => {
      vector[0] = ffi.getRawPointer(into);
      vector[1] = BigInt(into.length);
      return Math.max(0, Number(preadv2(descriptor, vector, 1, BigInt(position), noWait)));
    };
  } catch {
    // The C library is too old, or the process has no permission for FFI.
    return copyNothing;
  }
}

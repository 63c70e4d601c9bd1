import { fstatSync } from 'node:fs';

/**
 * A program that gives access to poll(2), which Node.js has only in WASI:
 *
 *     (module
 *       (import "wasi_snapshot_preview1" "poll_oneoff"
 *         (func $poll (param i32 i32 i32 i32) (result i32)))
 *       (memory (export "memory") 1) (export "poll" (func $poll)) (func (export "_start")))
 */
const pollProgram =
  'AGFzbQEAAAABDAJgBH9/f38Bf2AAAAImARZ3YXNpX3NuYXBzaG90X3ByZXZpZXcxC3BvbGxfb25lb2ZmAAADAgEBBQMBAAEHGgMGbWVtb3J5AgAEcG9sbAAABl9zdGFydAABCgQBAgAL';
const checkEveryMs = 250;

/** What is used of WebAssembly, which the types of Node.js leave out. */
interface Assembly {
  compile(program: Uint8Array): Promise<object>;
  instantiate(program: object, imports: object): Promise<{ readonly exports: PollExports }>;
}

interface PollExports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly poll: (subscriptions: number, events: number, count: number, eventCount: number) => number;
}

const { WebAssembly: assembly } = globalThis as unknown as { readonly WebAssembly: Assembly };

/**
 * Positions in the memory of that program, and sizes, as WASI preview 1 defines subscriptions and
 * events.
 */
const subscriptionAt = 0;
const timeoutSubscriptionAt = 48;
const eventAt = 128;
const eventCountAt = 200;
const fdWrite = 2;
const monotonicClock = 1;
/** Without a timeout, the poll blocks the process for as long as the pipe is full. */
const pollTimeoutNs = 1_000_000n;

/**
 * Calls back once the reader of a pipe or socket has gone, also while nothing is written: a write
 * to a closed pipe fails, but a reader that follows a quiet log writes nothing. Does not keep the
 * process running.
 */
export async function watchReader(fd: number, onGone: () => void): Promise<void> {
  const stats = fstatSync(fd);
  if (!stats.isFIFO() && !stats.isSocket()) return;
  const isGone = await poller(fd);
  if (isGone === undefined) return;
  const timer = setInterval(() => {
    if (!isGone()) return;
    clearInterval(timer);
    onGone();
  }, checkEveryMs);
  timer.unref();
}

/** `undefined` where Node.js has no WASI: then the next write notices it. */
async function poller(fd: number): Promise<(() => boolean) | undefined> {
  const emitWarning = process.emitWarning.bind(process);
  try {
    // Importing it prints that it is experimental.
    process.emitWarning = () => {};
    const { WASI } = await import('node:wasi');
    const wasi = new WASI({ version: 'preview1', returnOnExit: true, stdout: fd });
    const program = await assembly.compile(Buffer.from(pollProgram, 'base64'));
    const instance = await assembly.instantiate(program, wasi.getImportObject());
    wasi.start(instance);
    const { memory, poll } = instance.exports;
    return () => {
      const view = new DataView(memory.buffer);
      view.setUint8(subscriptionAt + 8, fdWrite);
      view.setUint32(subscriptionAt + 16, 1, true);
      view.setUint32(timeoutSubscriptionAt + 16, monotonicClock, true);
      view.setBigUint64(timeoutSubscriptionAt + 24, pollTimeoutNs, true);
      if (poll(subscriptionAt, eventAt, 2, eventCountAt) !== 0 || view.getUint32(eventCountAt, true) === 0)
        return false;
      const hasTimedOut = view.getUint8(eventAt + 10) !== fdWrite;
      if (hasTimedOut) return false;
      const [error, isHungUp] = [view.getUint16(eventAt + 8, true), (view.getUint16(eventAt + 24, true) & 1) === 1];
      return error !== 0 || isHungUp;
    };
  } catch {
    return undefined;
  } finally {
    process.emitWarning = emitWarning;
  }
}

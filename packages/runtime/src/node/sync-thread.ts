import { Worker } from 'node:worker_threads';

/** A system call that waits until the disk has stored a file or a directory. */
export interface SyncCall {
  readonly name: 'fsync' | 'fdatasync';
  readonly descriptor: number;
}

export interface SyncThreadEvents {
  /** The thread has started, and takes a call. */
  ready(): void;
  /** The call has ended, and the thread takes another one. */
  synced(error: Error | null, syncMs: number): void;
  /** The thread could not start, or has ended. This is the last event. */
  failed(error: Error): void;
}

/** A thread that makes one call at a time. It keeps the process alive only during a call. */
export interface SyncThread {
  run(call: SyncCall): void;
  stop(): void;
}

interface Outcome {
  readonly syncMs: number;
  /** A message between threads would drop `code` from an `Error`. */
  readonly failure?: { readonly message: string; readonly code: string };
}

/** The program is text, so that it needs no file of its own in a bundle. */
const program = `
  const fs = require('node:fs');
  const { parentPort } = require('node:worker_threads');
  parentPort.on('message', ({ name, descriptor }) => {
    const beganMs = performance.now();
    let failure;
    try {
      fs[name + 'Sync'](descriptor);
    } catch (error) {
      failure = { ...error, message: error.message };
    }
    parentPort.postMessage({ syncMs: performance.now() - beganMs, failure });
  });
  parentPort.postMessage(null);
`;

/**
 * Starts a worker thread, which takes about 9 MB of memory and four file descriptors. Threads share
 * the descriptors of their process.
 *
 * @throws if the process may not start threads
 */
export function startSyncThread(events: SyncThreadEvents): SyncThread {
  // The thread loads none of the modules that the process preloads, and leaves its output alone.
  const worker = new Worker(program, { eval: true, execArgv: [], env: {}, stdout: true, stderr: true });
  let failure = new Error('the thread of an fsync has ended');
  worker.on('message', (outcome: Outcome | null) => {
    worker.unref();
    if (outcome === null) events.ready();
    else events.synced(errorOf(outcome), outcome.syncMs);
  });
  worker.on('error', (error: Error) => {
    failure = error;
  });
  const onExit = (): void => events.failed(failure);
  worker.on('exit', onExit);
  worker.unref();
  return {
    run(call) {
      worker.ref();
      worker.postMessage(call);
    },
    stop() {
      worker.off('exit', onExit);
      void worker.terminate();
    },
  };
}

function errorOf({ failure }: Outcome): Error | null {
  return failure === undefined ? null : Object.assign(new Error(failure.message), failure);
}

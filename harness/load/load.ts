import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../cluster/waiting.js';
import type { Ledger, Numbered, Outcome } from './ledger.js';

/** A program that appends one batch after the other. */
export interface Writer {
  readonly ledger: Ledger;
  /** Each batch has the next of these keys. No other writer may use them. */
  readonly keys: readonly string[];
  /** Default: 1. */
  readonly recordsPerBatch?: number;
  /** After each batch. Default: 0. */
  readonly pauseMs?: number;
  /** Appends a batch. It is acknowledged unless this says otherwise. An error fails the load. */
  readonly send: (records: readonly Numbered[]) => Promise<Outcome | undefined>;
}

/** An acknowledged batch. Times are by `performance.now()`. */
interface Append {
  readonly startMs: number;
  readonly endMs: number;
}

/** Runs writers and other programs until they are stopped, or until one of them fails. */
export class Load {
  /** Number of records. */
  acknowledged = 0;
  readonly #abort: AbortController = new AbortController();
  /** Aborts when the load is stopped, or when a program has failed. */
  readonly stopped: AbortSignal = this.#abort.signal;
  readonly #running: Promise<void>[] = [];
  /** Of all writers, in the order of their ends. */
  readonly #appends: Append[] = [];
  readonly #lastAppends: Map<Writer, Append | undefined> = new Map();
  #failure: { readonly error: unknown } | undefined;

  constructor() {
    setMaxListeners(0, this.stopped);
  }

  /** Starts a program, which must end when the signal aborts. */
  run(program: (signal: AbortSignal) => Promise<unknown>): void {
    const note = (error: unknown): void => {
      this.#failure ??= { error };
      this.abort();
    };
    this.#running.push(program(this.stopped).then(() => {}, note));
  }

  /** Starts a program that takes one step after the other, with a pause after each. */
  repeat(pauseMs: number, step: (signal: AbortSignal) => Promise<unknown>): void {
    this.run(async (signal) => {
      while (!signal.aborted) {
        await step(signal);
        if (pauseMs > 0) await pause(pauseMs, signal);
      }
    });
  }

  write(writer: Writer): void {
    const { ledger, keys, recordsPerBatch = 1, pauseMs = 0, send } = writer;
    let batches = 0;
    this.#lastAppends.set(writer, undefined);
    this.repeat(pauseMs, async () => {
      const records = ledger.take(keys[batches++ % keys.length]!, recordsPerBatch);
      const startMs = performance.now();
      const outcome = (await send(records)) ?? 'acknowledged';
      for (const record of records) ledger.note(record, outcome);
      if (outcome !== 'acknowledged') return;
      const append = { startMs, endMs: performance.now() };
      this.acknowledged += records.length;
      this.#appends.push(append);
      this.#lastAppends.set(writer, append);
    });
  }

  /** Waits until this number of further records is acknowledged. */
  async acknowledge(more: number, timeoutMs = 180_000): Promise<void> {
    const wanted = this.acknowledged + more;
    const patience = { timeoutMs, pauseMs: 5, check: this.#check };
    await until(`${wanted} records are acknowledged`, () => this.acknowledged >= wanted, patience);
  }

  /** Waits until every writer has had a batch acknowledged that it began after this call. */
  async acknowledgeAll(): Promise<void> {
    const calledMs = performance.now();
    const isDone = (): boolean => [...this.#lastAppends.values()].every((last) => (last?.startMs ?? 0) >= calledMs);
    await until('every writer appends', isDone, { check: this.#check });
  }

  /** The longest time without an acknowledgement after `sinceMs`. */
  longestPauseMs(sinceMs: number): number {
    const appends = this.#appendsSince(sinceMs);
    return appends.reduce(
      (longest, { endMs }, at) => Math.max(longest, endMs - (appends[at - 1]?.endMs ?? sinceMs)),
      0,
    );
  }

  /** The longest time that an append took which was acknowledged after `sinceMs`. */
  longestAppendMs(sinceMs: number): number {
    return this.#appendsSince(sinceMs).reduce((longest, { startMs, endMs }) => Math.max(longest, endMs - startMs), 0);
  }

  /** Tells all programs to end, without waiting for them. */
  abort(): void {
    this.#abort.abort();
  }

  /** Stops after each writer's current batch has its outcome. @throws the first error */
  async stop(): Promise<void> {
    this.abort();
    await Promise.all(this.#running);
    this.#check();
  }

  #appendsSince(sinceMs: number): readonly Append[] {
    return this.#appends.filter(({ endMs }) => endMs >= sinceMs);
  }

  readonly #check = (): void => {
    if (this.#failure !== undefined) throw this.#failure.error;
  };
}

/** Waits for a time, or until the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(ms, undefined, { signal }).catch(() => {
    // The caller looks at the signal.
  });
}

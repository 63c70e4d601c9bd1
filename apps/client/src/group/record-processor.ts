import { wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import type { LogWorker } from './log-worker.js';
import type { Processor } from './processor.js';
import type { RecordAttempt } from './record-attempt.js';

/** Gives the records of a log to a handler one by one, in order. */
export class RecordProcessor implements Processor {
  readonly #worker: LogWorker;
  readonly #attempt: RecordAttempt;

  constructor(worker: LogWorker, attempt: RecordAttempt) {
    this.#worker = worker;
    this.#attempt = attempt;
  }

  async process(batch: StoredBatch): Promise<void> {
    const worker = this.#worker;
    for (const view of wantedOf(batch)) {
      for (;;) {
        while (!worker.isOpen) if (!(await worker.opened())) return;
        const outcome = this.#attempt(view, batch);
        if (outcome === 'handled' || (await outcome) !== 'unfinished') break;
        await worker.beforeRetry(view.offset);
      }
      worker.processed(view.offset + 1);
    }
  }

  /** Handlers run one at a time, within `process`. */
  async settled(): Promise<void> {}
}

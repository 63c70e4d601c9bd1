import { wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import type { Processor } from './processor.js';
import { type RecordAttempt, type RetryingWorker, untilFinished } from './record-attempt.js';

/** What a `RecordProcessor` needs of its `LogWorker`. */
interface RecordWorker extends RetryingWorker {
  processed(offset: number): void;
}

/** Gives the records of a log to a handler one by one, in order. */
export class RecordProcessor implements Processor {
  readonly #worker: RecordWorker;
  readonly #finish: RecordAttempt;

  constructor(worker: RecordWorker, attempt: RecordAttempt) {
    this.#worker = worker;
    this.#finish = untilFinished(attempt, worker);
  }

  async process(batch: StoredBatch): Promise<void> {
    const worker = this.#worker;
    for (const view of wantedOf(batch)) {
      while (!worker.isOpen) if (!(await worker.opened())) return;
      const outcome = this.#finish(view, batch);
      if (outcome !== 'handled' && (await outcome) === 'unfinished') return;
      worker.processed(view.offset + 1);
    }
  }

  /** Handlers run one at a time, within `process`. */
  async settled(): Promise<void> {}
}

import { cutErrorText, type groupsV1, type Retry } from '@commitlog/api/client';

/**
 * The handlers that still run in a log which the member has released. Only the log's owner may
 * change its progress or write its dead letters, so the cluster passes their outcomes on.
 */
export class KeptJobs {
  readonly all: groupsV1.KeptJob[];
  /** The cluster does not know of these ends yet. */
  readonly unreported: groupsV1.EndedJob[] = [];
  readonly #log: Pick<groupsV1.AssignedLog, 'logId' | 'epoch'>;
  readonly #running: Set<number>;
  readonly #onEnded: () => void;

  constructor({ logId, epoch }: groupsV1.AssignedLog, jobs: groupsV1.KeptJob[], onEnded: () => void) {
    this.all = jobs;
    this.#log = { logId, epoch };
    this.#running = new Set(jobs.map(({ offset }) => Number(offset)));
    this.#onEnded = onEnded;
  }

  get isRunning(): boolean {
    return this.#running.size > 0;
  }

  handled(offset: number): void {
    this.#end(offset, { kind: 'handled', attempts: 0 });
  }

  unfinished(offset: number, retry: Retry | undefined): void {
    const { attempts = 0, dueAtMs = 0, isPostponed } = retry ?? {};
    this.#end(offset, retry && { kind: 'retry', attempts, dueAtMs: BigInt(dueAtMs), isPostponed });
  }

  gaveUp(offset: number, attempts: number, error: string): void {
    this.#end(offset, { kind: 'dead-letter', attempts, error: cutErrorText(error) });
  }

  /** The jobs that still run are left to the owner, which starts them again. */
  abandon(): void {
    for (const offset of this.#running) this.#end(offset, undefined);
  }

  #end(offset: number, outcome: groupsV1.JobOutcome | undefined): void {
    if (!this.#running.delete(offset)) return;
    this.unreported.push({ ...this.#log, offset: BigInt(offset), outcome });
    this.#onEnded();
  }
}

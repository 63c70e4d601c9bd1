import type { AcceptedMark } from '@commitlog/cluster';
import { sleep, untilAborted, withTimeout } from '@commitlog/runtime';
import type { ContinuationComponents } from './continuation.js';
import { ShortenedLogs, type ShortenedLogsComponents } from './shortened-logs.js';

export interface AcceptedReplicasComponents
  extends ShortenedLogsComponents,
    Pick<ContinuationComponents, 'rewindCursors'> {
  readonly mark: Pick<AcceptedMark, 'isSet' | 'hasEnds' | 'ends' | 'addEnds' | 'clear'>;
}

const retryMs = 1000;
/** Full disks refuse the cursors, and only open replicas can be trimmed. So the wait ends. */
const waitMsMax = 10_000;

/**
 * An operator has accepted this node's data, although its replicas may lack acknowledged records.
 * Where they decide how a log continues, it ends earlier than it did. This treats such logs as a
 * recovery does, for all of them at once, and before the replicas open.
 */
export class AcceptedReplicas {
  readonly #shortened: ShortenedLogs;
  readonly #with: AcceptedReplicasComponents;
  #isHolding: boolean;
  #rewinding: Promise<void> | undefined;

  constructor(init: { readonly disk: string }, components: AcceptedReplicasComponents) {
    this.#shortened = new ShortenedLogs(init, components);
    this.#with = components;
    this.#isHolding = components.mark.isSet;
  }

  /** Whether the replicas must stay closed. */
  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** Resolves when the replicas may open, or the node stops. */
  async carryOut(): Promise<void> {
    const { mark, clock, signal } = this.#with;
    // Once the replicas have been open, they no longer show where the logs ended.
    if (!mark.hasEnds) await this.#insistOn(async () => await mark.addEnds(await this.#shortened.find()));
    this.#rewinding = this.#insistOn(() => this.#rewind());
    // It goes on in the background.
    await withTimeout({ timeoutMs: waitMsMax }, clock, (late) => untilAborted(this.#rewinding, late)).catch(() => {});
    this.#isHolding = signal.aborted;
  }

  /** Call this after the signal is aborted. */
  async stopped(): Promise<void> {
    await this.#rewinding;
  }

  async #rewind(): Promise<void> {
    const { mark, rewindCursors, logger } = this.#with;
    if (mark.ends.size > 0) {
      await rewindCursors(mark.ends);
      const message = 'logs may end earlier than they did: their consumer groups continue at the ends';
      logger.warn({ logs: mark.ends.size }, message);
    }
    await mark.clear();
  }

  /** Repeats the work until it succeeds, or the node stops. */
  async #insistOn(work: () => Promise<void>): Promise<void> {
    const { clock, logger, signal } = this.#with;
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      try {
        return await work();
      } catch (error) {
        // The first attempts usually come before the catalog has a leader.
        const isReported = attempt % 30 === 5 && !signal.aborted;
        if (isReported) logger.warn({ error }, 'cannot rewind the logs of the accepted replicas yet: trying again');
        await sleep(retryMs, clock, signal);
      }
    }
  }
}

import { type Log, LogError } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import type { LogState } from '../state/log-state.js';

export interface NewBytesComponents {
  readonly log: Pick<Log, 'sizeOf' | 'segments'>;
  readonly state: Pick<LogState, 'start' | 'applied' | 'copiedBytes'>;
}

/**
 * Measures what was appended to a compacted log after its history, without the kept entries in
 * between. It remembers the result, so that a log without appends causes no disk operation.
 */
export class NewBytes {
  readonly #with: NewBytesComponents;
  #measured: { readonly after: Index; readonly through: Index; readonly bytes: number } | undefined;

  constructor(components: NewBytesComponents) {
    this.#with = components;
  }

  /** @throws LogError if the log is trimmed or closed meanwhile */
  async measure(): Promise<number> {
    const { state } = this.#with;
    const [after, through, { copiedBytes }] = [state.start.index, state.applied.index, state];
    if (this.#measured?.after !== after || this.#measured.through !== through) {
      this.#measured = { after, through, bytes: Math.max(0, (await this.#sizeOf(after, through)) - copiedBytes) };
    }
    return this.#measured.bytes;
  }

  /** If damage hides an end of the range, only its whole segments count. */
  async #sizeOf(after: Index, through: Index): Promise<number> {
    const { log } = this.#with;
    try {
      return await log.sizeOf(after, through);
    } catch (error) {
      if (!(error instanceof LogError && error.damage !== undefined)) throw error;
      const whole = log.segments.filter(({ base, end }) => base.index >= after && end.index <= through);
      return whole.reduce((sum, { bytes }) => sum + bytes, 0);
    }
  }
}

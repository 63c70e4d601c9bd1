import type { Clock } from '@commitlog/runtime';
import type { Output } from '../world.js';
import { visible } from './invisible.js';

/** Minimum time between two updates of the line, in ms. */
const redrawMs = 100;
const clearLine = '\r\u001b[K';

/**
 * A line that shows the progress of a long operation. It is only written to a terminal, and not by
 * a background job, which would overwrite the prompt.
 */
export class Progress {
  readonly #output: Output;
  readonly #clock: Clock;
  #drawnMs: number | undefined;

  constructor(output: Output, clock: Clock) {
    this.#output = output;
    this.#clock = clock;
  }

  /** @param line such as `verifying: 3.0 MB of 4.0 MB, 75 %`; called only when the line is drawn */
  show(line: () => string): void {
    if (!this.#output.isTerminal) return;
    const nowMs = this.#clock.monotonicMs();
    if (this.#drawnMs !== undefined && nowMs - this.#drawnMs < redrawMs) return;
    this.#drawnMs = nowMs;
    this.#draw(line());
  }

  /** Erases the line. */
  end(): void {
    if (this.#drawnMs !== undefined) this.#draw('');
    this.#drawnMs = undefined;
  }

  #draw(line: string): void {
    if (this.#output.isInBackground?.()) return;
    // As bytes, because the output escapes control characters in text.
    this.#output.write(Buffer.from(`${clearLine}${visible(line)}`));
  }
}

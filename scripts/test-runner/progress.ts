import type { Reporter, TestModule, TestSpecification } from 'vitest/node';

const intervalMs = 10_000;
/** A file that runs this long may hang, and CI may be ended before the test's own timeout. */
const slowMs = 240_000;

/** Prints how many test files have ended, at most every ten seconds, and names the slow ones. */
export class Progress implements Reporter {
  readonly #slowTimers: Map<string, NodeJS.Timeout> = new Map();
  #total = 0;
  #ended = 0;
  #printedMs = 0;

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#total = specifications.length;
  }

  onTestModuleStart({ relativeModuleId: path }: TestModule): void {
    const report = (): void => console.log(`${path} has run for ${slowMs / 1000} s`);
    this.#slowTimers.set(path, setTimeout(report, slowMs).unref());
  }

  onTestModuleEnd({ project, relativeModuleId }: TestModule): void {
    clearTimeout(this.#slowTimers.get(relativeModuleId));
    this.#ended += 1;
    const nowMs = performance.now();
    if (nowMs - this.#printedMs < intervalMs) return;
    this.#printedMs = nowMs;
    // This project has a run of its own, at the same time as the others.
    const files = project.name === 'waiting' ? 'files that start nodes' : 'files';
    console.log(`${(nowMs / 1000).toFixed(0).padStart(4)} s  ${this.#ended} of ${this.#total} ${files}`);
  }
}

import type { Reporter, TestModule, TestSpecification } from 'vitest/node';

const intervalMs = 10_000;

/** Prints how many test files have ended, at most every ten seconds. */
export class Progress implements Reporter {
  #total = 0;
  #ended = 0;
  #printedMs = 0;

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#total = specifications.length;
  }

  onTestModuleEnd({ project }: TestModule): void {
    this.#ended += 1;
    const nowMs = performance.now();
    if (nowMs - this.#printedMs < intervalMs) return;
    this.#printedMs = nowMs;
    // This project has a run of its own, at the same time as the others.
    const files = project.name === 'waiting' ? 'files that start nodes' : 'files';
    console.log(`${(nowMs / 1000).toFixed(0).padStart(4)} s  ${this.#ended} of ${this.#total} ${files}`);
  }
}

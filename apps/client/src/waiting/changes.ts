/** Lets tasks wait until something has changed. They then check their condition again. */
export class Changes {
  #waiting: (() => void)[] = [];

  /** Resolves at the next call of {@link notify}. */
  next(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  notify(): void {
    if (this.#waiting.length === 0) return;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

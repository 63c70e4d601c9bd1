import { ApiError, type logV1 } from '@commitlog/api';

/** Number of producers whose retries a node remembers. */
const countMax = 10_000;

/**
 * The latest attempts of clients to open their producers. A node that was paused or cut off passes
 * a request on long after the client has repeated it. Opening the producer once more would fence
 * that client.
 */
export class OpenAttempts {
  /** The highest number for each subject and instance. The least recently used comes first. */
  readonly #latest: Map<string, number> = new Map();

  /** @throws ApiError `FAILED_PRECONDITION` if a later attempt was admitted before */
  admit(subject: string, { instanceId, number }: logV1.OpenAttempt): void {
    const key = `${instanceId} ${subject}`;
    const latest = this.#latest.get(key) ?? 0;
    if (number < latest) {
      const message = `attempt ${number} to open the producer arrived after attempt ${latest}, and changed nothing: use the response to the later attempt`;
      throw new ApiError('FAILED_PRECONDITION', message);
    }
    // No request is older than the first one.
    if (number === 0) return;
    this.#latest.delete(key);
    this.#latest.set(key, number);
    if (this.#latest.size > countMax) this.#latest.delete(this.#latest.keys().next().value!);
  }
}

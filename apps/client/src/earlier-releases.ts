import { ApiError } from '@commitlog/api/client';
import { lacksMethod } from './failures.js';

/** The servers without `AppendMany` and `ReadMany`. Each stream needs a call of its own there. */
export class EarlierServers {
  readonly #addresses = new Set<string>();

  has(address: string): boolean {
    return this.#addresses.has(address);
  }

  /** A server with a new connection may have been upgraded. */
  forget(addresses: Iterable<string>): void {
    for (const address of addresses) this.#addresses.delete(address);
  }

  /**
   * Remembers a server that has refused a shared call as unknown.
   *
   * @param address empty if the call went to any server
   * @returns for such a refusal, an error that says that nothing was sent, so that senders and
   * reads try again; otherwise `error`
   */
  translate(address: string, error: unknown): unknown {
    if (!lacksMethod(error)) return error;
    if (address !== '') this.#addresses.add(address);
    return new ApiError('NO_LEADER', 'the server runs an earlier release, which has no shared calls', { cause: error });
  }
}

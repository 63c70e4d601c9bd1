import type { Address } from '@commitlog/runtime';

/**
 * Questions and answers over a reliable connection. `TcpExchanges` is one implementation; a program
 * with its own service between nodes can provide another. It must refuse strangers and other
 * clusters.
 */
export interface Exchanges {
  /**
   * Starts to answer questions. If `answer` returns undefined, the connection is closed without an
   * answer.
   *
   * @param local port 0 selects any free port
   */
  listen(local: Address, answer: (question: Uint8Array) => Uint8Array | undefined): Promise<ExchangeListener>;

  /**
   * Asks a question and resolves with the answer.
   *
   * @param options `signal` aborts when the member stops: close the connection then
   * @throws if there is no answer within `timeoutMs`
   */
  ask(
    to: Address,
    question: Uint8Array,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal },
  ): Promise<Uint8Array>;
}

export interface ExchangeListener {
  /** The address it listens on, with the actual port. */
  readonly local: Address;
  /** Stops answering and closes all connections. */
  close(): Promise<void>;
}

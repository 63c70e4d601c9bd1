import { ApiError, Bundler, bundledMax, type Outgoing } from '@commitlog/api';
import type { Clock } from '@commitlog/runtime';

interface Bundle<Message> {
  readonly number: bigint;
  readonly result: { readonly $case: 'bundle'; readonly value: { messages: Message[] } };
}

/**
 * Sends the responses of all logs one after the other. If they were sent independently, every log
 * would add one as soon as there is space for any, and thousands would wait in memory.
 */
export class Answers<Response> {
  /** Resolves when the client has read enough responses to get another one. Never rejects. */
  written: Promise<void> = Promise.resolve();
  readonly #responses: Pick<Outgoing<Response | Bundle<Response>>, 'write'>;
  #bundler: Bundler<Response> | undefined;

  constructor(responses: Pick<Outgoing<Response | Bundle<Response>>, 'write'>) {
    this.#responses = responses;
  }

  /** From now on, the responses of one turn of the event loop are sent as one message. */
  useBundles(clock: Clock): void {
    this.#bundler ??= new Bundler({
      send: (messages) => this.#send({ number: 0n, result: { $case: 'bundle', value: { messages } } }),
      defer: (work) => clock.after(0, work),
    });
  }

  /** @param bytes size of the response's record batches */
  write(response: Response, bytes = 0): Promise<void> {
    return this.#bundler?.add(response, bytes) ?? this.#send(response);
  }

  #send(response: Response | Bundle<Response>): Promise<void> {
    const written = this.written.then(() => this.#responses.write(response));
    this.written = written.catch(() => {});
    return written;
  }
}

/**
 * Handles the requests of a bundle at the same time. They begin in their order.
 *
 * @throws ApiError `INVALID_REQUEST` before any of them begins; the first error of `handle`
 */
export function handleBundle<Request extends { readonly action?: { readonly $case: string } | undefined }>(
  { messages }: { readonly messages: readonly Request[] },
  handle: (request: Request) => Promise<void>,
): Promise<void> {
  if (messages.length > bundledMax) throw invalid(`at most ${bundledMax} requests, got ${messages.length}`);
  for (const { action } of messages) {
    if (action === undefined) throw invalid('the field "action" in each request, got none');
    if (action.$case === 'bundle') throw invalid('single requests, got another bundle');
  }
  if (messages.length === 1) return handle(messages[0]!);
  // An `await` would keep all requests in memory until the last answer.
  return Promise.all(messages.map(handle)).then(() => {});
}

function invalid(expected: string): ApiError {
  return new ApiError('INVALID_REQUEST', `bundle: expected ${expected}`, { metadata: { field: 'bundle' } });
}

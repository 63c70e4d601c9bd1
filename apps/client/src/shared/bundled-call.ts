import { Bundler } from '@commitlog/api/client';

interface BundleOf<Message> {
  readonly $case: 'bundle';
  readonly value: { messages: Message[] };
}

/** A call of `AppendMany` or `ReadMany`. */
interface Call<Request, Response> extends AsyncIterable<Response> {
  readonly unsentBytes: number;
  write(request: Request | { number: bigint; action: BundleOf<Request> }): Promise<void>;
  end(): void;
  cancel(): void;
}

interface AnyResponse {
  readonly result?: { readonly $case: string } | undefined;
}

/**
 * A call on which the messages of one turn travel as one, in both directions. Requests are sent
 * singly until the server has sent a bundle, which servers of earlier releases never do.
 */
export class BundledCall<Request, Response extends AnyResponse> {
  readonly #call: Call<Request, Response>;
  readonly #bundler: Bundler<Request>;
  #acceptsBundles = false;

  /** @param defer runs a function after the current turn */
  constructor(call: Call<Request, Response>, defer: (work: () => void) => void) {
    this.#call = call;
    const send = (messages: Request[]) => call.write({ number: 0n, action: { $case: 'bundle', value: { messages } } });
    this.#bundler = new Bundler({ send, defer });
  }

  get unsentBytes(): number {
    return this.#call.unsentBytes;
  }

  /**
   * The caller must limit the unanswered requests. {@link receive} reports errors.
   *
   * @param bytes size of the request's record batch
   */
  write(request: Request, bytes = 0): void {
    if (this.#acceptsBundles) void this.#bundler.add(request, bytes);
    else void this.#call.write({ ...request, acceptsBundles: true });
  }

  /** Resolves when the server ends the call. @throws the error of the call */
  async receive(onResponse: (response: Response) => void): Promise<void> {
    for await (const response of this.#call) {
      if (response.result?.$case === 'bundle') {
        this.#acceptsBundles = true;
        for (const each of (response.result as BundleOf<Response>).value.messages) onResponse(each);
      } else onResponse(response);
    }
  }

  end(): void {
    this.#bundler.flush();
    this.#call.end();
  }

  cancel(): void {
    this.#call.cancel();
  }
}

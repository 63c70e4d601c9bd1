import { Bundler } from '@commitlog/api/client';

interface BundleOf<Message> {
  readonly $case: 'bundle';
  readonly value: { messages: Message[] };
}

/** A call of `AppendMany` or `ReadMany`. */
export interface Call<Request, Response> extends AsyncIterable<Response> {
  write(request: Request | { number: bigint; action: BundleOf<Request> }): Promise<void>;
  end(): void;
  cancel(): void;
}

export interface AnyResponse {
  readonly result?: { readonly $case: string } | undefined;
}

export interface BundledCallComponents<Request, Response> {
  /** Resolves when the call can begin. Never rejects. */
  readonly connected: Promise<unknown>;
  readonly begin: () => Call<Request, Response>;
  /** Runs a function after the current turn. */
  readonly defer: (work: () => void) => void;
}

/**
 * A call on which the messages of one turn travel as one, in both directions. Requests are sent
 * singly until the server has sent a bundle.
 */
export class BundledCall<Request, Response extends AnyResponse> {
  readonly #with: BundledCallComponents<Request, Response>;
  readonly #bundler: Bundler<Request>;
  #call: Call<Request, Response> | undefined;
  /** The requests that wait for the connection. */
  readonly #early: Request[] = [];
  #isGivenUp = false;
  #acceptsBundles = false;

  constructor(components: BundledCallComponents<Request, Response>) {
    this.#with = components;
    const send = (messages: Request[]): Promise<void> =>
      this.#call!.write({ number: 0n, action: { $case: 'bundle', value: { messages } } });
    this.#bundler = new Bundler({ send, defer: components.defer });
  }

  /**
   * The caller must limit the unanswered requests. {@link receive} reports errors.
   *
   * @param bytes size of the request's record batch
   */
  write(request: Request, bytes = 0): void {
    if (this.#acceptsBundles) void this.#bundler.add(request, bytes);
    else if (this.#call === undefined) this.#early.push(request);
    else void this.#call.write({ ...request, acceptsBundles: true });
  }

  /** Begins the call, and resolves when it ends. @throws the error of the call */
  async receive(onResponse: (response: Response) => void): Promise<void> {
    await this.#with.connected;
    if (this.#isGivenUp) return;
    this.#call = this.#with.begin();
    for (const request of this.#early.splice(0)) this.write(request);
    for await (const response of this.#call) {
      if (response.result?.$case === 'bundle') {
        this.#acceptsBundles = true;
        for (const each of (response.result as BundleOf<Response>).value.messages) onResponse(each);
      } else onResponse(response);
    }
  }

  /** For a caller that expects no more responses. */
  end(): void {
    this.#isGivenUp = true;
    this.#bundler.flush();
    this.#call?.end();
  }

  cancel(): void {
    this.#isGivenUp = true;
    this.#call?.cancel();
  }
}

import {
  ApiError,
  ApiServer,
  type Handlers,
  logV1,
  manyLogsV1,
  type Outgoing,
  ServerCredentials,
  type ServiceDefinition,
  toStatus,
} from '@commitlog/api';
import { encodeBatch, stampBatch } from '@commitlog/record';

type Responses = Pick<Outgoing<logV1.ReadResponse>, 'write'>;
type Read = (request: logV1.ReadRequest, signal: AbortSignal, responses: Responses) => Promise<void>;
type ReadMany = Handlers<typeof manyLogsV1.ManyLogsDefinition>['readMany'];

export function newServer(port = 0): ApiServer {
  const credentials = ServerCredentials.createInsecure();
  return new ApiServer(
    { address: `127.0.0.1:${port}` },
    { credentials, security: 'insecure', onDefect: console.error },
  );
}

/** Serves some methods of a service. The others fail. */
export function serveOnly<S extends ServiceDefinition>(server: ApiServer, of: S, handlers: Partial<Handlers<S>>): void {
  const failing = Object.keys(of.methods).map((name) => [name, () => Promise.reject(new Error('not here'))]);
  server.serve(of, { ...Object.fromEntries(failing), ...handlers });
}

/** Serves each read of a shared call with `read`. Writes wait until the client accepts them. */
function readManyOf(read: Read): ReadMany {
  return async (requests, context, responses) => {
    const reads = new Map<bigint, { accepted: number; readonly abort: AbortController; wake(): void }>();
    const serve = async (number: bigint, request: logV1.ReadRequest): Promise<void> => {
      const open = { accepted: 1, abort: new AbortController(), wake() {} };
      reads.set(number, open);
      const signal = AbortSignal.any([context.signal, open.abort.signal]);
      signal.addEventListener('abort', () => open.wake());
      const write = async (value: logV1.ReadResponse): Promise<void> => {
        while (open.accepted === 0 && !signal.aborted) await new Promise<void>((resolve) => (open.wake = resolve));
        signal.throwIfAborted();
        if (value.pauseMs === undefined) open.accepted -= 1;
        await responses.write({ number, result: { $case: 'response', value } });
      };
      const value = await read(request, signal, { write }).then(
        () => ({ code: 0, message: '', details: [] }),
        (error: unknown) => toStatus(error instanceof ApiError ? error : new ApiError('INTERNAL', String(error))),
      );
      if (!signal.aborted) await responses.write({ number, result: { $case: 'end', value } });
    };
    for await (const { number, action } of requests) {
      const open = reads.get(number);
      if (action?.$case === 'read') void serve(number, action.value);
      else if (action?.$case === 'cancel') open?.abort.abort();
      else if (action?.$case === 'more' && open !== undefined) {
        open.accepted += action.value;
        open.wake();
      }
    }
  };
}

/** A server whose reads a test controls. It counts its readers. */
export class FakeServer {
  openReads = 0;
  /** The requests of all readers. */
  readonly requests: logV1.ReadRequest[] = [];
  readonly #server: ApiServer;
  readonly #read: Read;

  private constructor(read: Read, port: number) {
    this.#read = read;
    this.#server = newServer(port);
    serveOnly(this.#server, logV1.LogDefinition, {
      getServers: () => ({ term: 1n, servers: [{ id: 'n1', rpcAddr: this.address, isLeader: true }] }),
    });
    serveOnly(this.#server, manyLogsV1.ManyLogsDefinition, {
      readMany: readManyOf(async (request, signal, responses) => {
        this.openReads += 1;
        this.requests.push(request);
        try {
          await this.#read(request, signal, responses);
        } finally {
          this.openReads -= 1;
        }
      }),
    });
  }

  static async start(read: Read, port = 0): Promise<FakeServer> {
    const server = new FakeServer(read, port);
    await server.#server.start();
    return server;
  }

  get address(): string {
    return `127.0.0.1:${this.#server.port}`;
  }

  get port(): number {
    return this.#server.port!;
  }

  async stop(): Promise<void> {
    await this.#server.stop();
  }
}

/** A batch as a server stores it. Its values are their offsets. */
export function storedBatch(baseOffset: number, count: number, appendTime = 1): Buffer {
  const batch = encodeBatch(Array.from({ length: count }, (_, at) => ({ value: Buffer.from(`${baseOffset + at}`) })));
  stampBatch(batch, { index: baseOffset + 1, term: 1, baseOffset, appendTime });
  return batch;
}

export function response(batches: Buffer, nextOffset: number, endOffset = nextOffset): logV1.ReadResponse {
  return { batches, nextOffset: BigInt(nextOffset), endOffset: BigInt(endOffset) };
}

/** Resolves when the caller has gone. */
export function gone(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}

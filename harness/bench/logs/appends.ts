import { setTimeout as sleep } from 'node:timers/promises';
import { type ApiError, fromStatus, manyLogsV1, type ServiceClient } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';

const batch = encodeBatch([{ value: Buffer.alloc(256, 'x') }]);
const warmUpMs = 2000;
/** Pause after a refused append, for example because the log has a new leader. */
const retryMs = 10;

/**
 * Appends batches of one record to several logs in turn, over one stream to each node that leads
 * some of them.
 *
 * @returns acknowledged records per second
 */
export async function measureAppends(
  cluster: ProcessCluster,
  leaders: ReadonlyMap<string, NodeProcess>,
  { inFlight, measuredMs }: { readonly inFlight: number; readonly measuredMs: number },
): Promise<number> {
  const streams = new Map([...new Set(leaders.values())].map((node) => [node, new AppendStream(cluster, node)]));
  const logs = [...leaders].map(([log, node]) => ({ log, stream: streams.get(node)! }));
  const beginMs = performance.now() + warmUpMs;
  const endMs = beginMs + measuredMs;
  let turn = 0;
  let appended = 0;
  const client = async (): Promise<void> => {
    while (performance.now() < endMs) {
      const { log, stream } = logs[turn % logs.length]!;
      turn += 1;
      const refusal = await stream.append(log);
      if (refusal !== undefined) await sleep(retryMs);
      else if (performance.now() >= beginMs && performance.now() < endMs) appended += 1;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, client));
  for (const stream of streams.values()) stream.end();
  return (appended * 1000) / measuredMs;
}

/** Appends to the logs that one node leads. */
class AppendStream {
  readonly #stream: ReturnType<ServiceClient<typeof manyLogsV1.ManyLogsDefinition>['appendMany']>;
  /** By the numbers of the requests. */
  readonly #waiting = new Map<
    bigint,
    { readonly resolve: (refusal: ApiError | undefined) => void; readonly reject: (error: unknown) => void }
  >();
  #last = 0n;

  constructor(cluster: ProcessCluster, node: NodeProcess) {
    this.#stream = cluster.client(node, manyLogsV1.ManyLogsDefinition).appendMany();
    void this.#receive();
  }

  /** @returns why the batch was refused, if it was */
  append(log: string): Promise<ApiError | undefined> {
    return new Promise((resolve, reject) => {
      this.#last += 1n;
      this.#waiting.set(this.#last, { resolve, reject });
      void this.#stream.write({ number: this.#last, action: { $case: 'append', value: { log, batch } } });
    });
  }

  end(): void {
    this.#stream.end();
  }

  async #receive(): Promise<void> {
    try {
      for await (const { number, result } of this.#stream) {
        this.#waiting.get(number)!.resolve(result?.$case === 'error' ? fromStatus(result.value) : undefined);
        this.#waiting.delete(number);
      }
    } catch (error) {
      for (const { reject } of this.#waiting.values()) reject(error);
    }
  }
}

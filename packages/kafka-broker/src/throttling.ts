import type { Broker, Caller, Throttle } from '@commitlog/broker';
import type { Handlers, RequestContext, ResponseOf } from '@commitlog/kafka';

/** Under a quota, the answer to a Fetch has this much of the rate, so that pauses stay short. */
const answerMs = 1000;

/**
 * Applies the quotas to Produce and Fetch as Kafka does (KIP-219): the answer comes without delay
 * and names a pause, during which the connection starts no request.
 */
export function throttledHandlers(handlers: Handlers, caller: Caller, broker: Pick<Broker, 'throttle'>): Handlers {
  const appends = broker.throttle('kafkaAppend', caller);
  const reads = broker.throttle('kafkaRead', caller);
  return {
    async Produce(request, context) {
      let bytes = 0;
      for (const { partitionData } of request.topicData) {
        for (const { records } of partitionData) bytes += records?.length ?? 0;
      }
      count(appends, bytes, context);
      return withPause(await handlers.Produce!(request, context), appends);
    },
    async Fetch(request, context) {
      const portionBytes = reads.portionOf(answerMs);
      const limited = request.maxBytes > portionBytes ? { ...request, maxBytes: portionBytes } : request;
      const response = await handlers.Fetch!(limited, context);
      count(reads, bytesIn(response), context);
      return withPause(response, reads);
    },
  };
}

function count(throttle: Throttle, bytes: number, { muteUntil }: RequestContext): void {
  const paused = bytes > 0 ? throttle.pass(bytes) : undefined;
  if (paused !== undefined) muteUntil?.(paused);
}

function withPause<Response extends object>(response: Response, { leftMs }: Throttle): Response {
  return leftMs === 0 ? response : { ...response, throttleTimeMs: leftMs };
}

function bytesIn({ responses = [] }: ResponseOf<'Fetch'>): number {
  let bytes = 0;
  for (const { partitions = [] } of responses) {
    for (const { records } of partitions) for (const { length } of [records ?? []].flat()) bytes += length;
  }
  return bytes;
}

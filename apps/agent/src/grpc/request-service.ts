import { setMaxListeners } from 'node:events';
import { ApiError, type CallContext, type CompleteHandlers, type Outgoing, toStatus } from '@commitlog/api';
import type { requestsV1 } from '@commitlog/api/peer';
import { type Broker, withAddress } from '@commitlog/broker';
import { bufferOf } from '@commitlog/runtime';
import { checkedElsewhere } from '../security/grants.js';

type Definition = typeof requestsV1.RequestServiceDefinition;

/** HTTP requests and seals that other nodes pass on. */
export function requestService(
  broker: Pick<Broker, 'session'>,
  seals: { deliver(request: requestsV1.SealRequest): Promise<boolean> },
): CompleteHandlers<Definition> {
  return {
    append: async (messages, context, responses) => {
      // Each request listens until it is answered, and all requests of a node share this stream.
      setMaxListeners(0, context.signal);
      const pending = new Set<Promise<void>>();
      for await (const message of messages) {
        const answered = answer(message, context, broker, responses).finally(() => pending.delete(answered));
        pending.add(answered);
      }
      await Promise.all(pending);
    },
    getBounds: ({ log, logId }, context) => broker.session(checkedElsewhere(context, log)).bounds({ log, logId }),
    findTime: async ({ log, logId, time }, context) => ({
      found: await broker.session(checkedElsewhere(context, log)).findTime({ log, logId }, time ?? 'highest'),
    }),
    seal: async (request) => ({ isSealed: await seals.deliver(request) }),
  };
}

/** Never rejects: an error is the response to one request, and the others continue. */
async function answer(
  { number, log, logId, batch: bytes, timesForwarded }: requestsV1.AppendRequest,
  context: CallContext,
  broker: Pick<Broker, 'session'>,
  responses: Outgoing<requestsV1.AppendResponse>,
): Promise<void> {
  // Nothing else uses the memory of the message.
  const batch = bufferOf(bytes);
  const session = broker.session(checkedElsewhere({ ...context, timesForwarded }, log));
  const outcome = await session.appendRequest({ log, logId }, batch).then(
    (value) => ({ $case: 'result', value }) as const,
    (error: unknown) => ({ $case: 'error', value: toStatus(asApiError(error)) }) as const,
  );
  // The call may be over.
  await responses.write({ number, outcome }).catch(() => {});
}

function asApiError(error: unknown): ApiError {
  // The first node finds the leader itself.
  if (error instanceof ApiError) return withAddress(error, () => undefined);
  return new ApiError('INTERNAL', String(error), { cause: error });
}

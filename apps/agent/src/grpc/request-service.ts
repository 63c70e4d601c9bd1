import { setMaxListeners } from 'node:events';
import { ApiError, type CallContext, type Handlers, type Outgoing, toStatus } from '@commitlog/api';
import type { requestsV1 } from '@commitlog/api/peer';
import { type Broker, type Marker, withAddress } from '@commitlog/broker';
import { bufferOf } from '@commitlog/runtime';
import { checkedElsewhere } from '../security/grants.js';

type Definition = typeof requestsV1.RequestServiceDefinition;

/** HTTP requests, seals and markers that other nodes pass on. */
export function requestService(
  broker: Pick<Broker, 'session' | 'mark' | 'checkKeys' | 'fenceJson'>,
  seals: { deliver(request: requestsV1.SealRequest): Promise<boolean> },
): Handlers<Definition> {
  return {
    append: (messages, context, responses) =>
      answerAll(messages, context, responses, (message) => answerAppend(message, context, broker)),
    mark: (messages, context, responses) =>
      answerAll(messages, context, responses, (message) => answerMark(message, context, broker)),
    getBounds: ({ log, logId }, context) => broker.session(checkedElsewhere(context, log)).bounds({ log, logId }),
    findTime: async ({ log, logId, time, uncommitted, uncommittedOfKafka }, context) => {
      const session = broker.session(checkedElsewhere(context, log));
      const options = { uncommitted: uncommittedOfKafka ? 'kafka' : uncommitted } as const;
      return { found: await session.findTime({ log, logId }, time ?? 'highest', options) };
    },
    checkKeys: ({ log, logId, fromOffset }, context) =>
      broker.checkKeys({ log, logId }, fromOffset, checkedElsewhere(context, log)),
    fenceJson: async ({ log, logId }, context) => {
      await broker.fenceJson({ log, logId }, checkedElsewhere(context, log));
      return {};
    },
    seal: async (request) => ({ isSealed: await seals.deliver(request) }),
  };
}

/** @param answer never rejects: an error is the response to one request, and the others continue */
async function answerAll<Request, Response>(
  messages: AsyncIterable<Request>,
  { signal }: CallContext,
  responses: Outgoing<Response>,
  answer: (message: Request) => Promise<Response>,
): Promise<void> {
  // Each request listens until it is answered, and all requests of a node share this stream.
  setMaxListeners(0, signal);
  const pending = new Set<Promise<void>>();
  for await (const message of messages) {
    const answered = answer(message)
      // The call may be over.
      .then((response) => responses.write(response).catch(() => {}))
      .finally(() => pending.delete(answered));
    pending.add(answered);
  }
  await Promise.all(pending);
}

async function answerAppend(
  { number, log, logId, batch: bytes, timesForwarded, mayChangeCrons }: requestsV1.AppendRequest,
  context: CallContext,
  broker: Pick<Broker, 'session'>,
): Promise<requestsV1.AppendResponse> {
  // Nothing else uses the memory of the message.
  const batch = bufferOf(bytes);
  const session = broker.session(checkedElsewhere({ ...context, timesForwarded }, log));
  const outcome = await session.appendRequest({ log, logId }, batch, { mayChangeCrons }).then(
    (value) => ({ $case: 'result', value }) as const,
    (error: unknown) => ({ $case: 'error', value: toStatus(asApiError(error)) }) as const,
  );
  return { number, outcome };
}

async function answerMark(
  { number, log: name, logId: id, marker, timesForwarded }: requestsV1.MarkRequest,
  { signal }: CallContext,
  broker: Pick<Broker, 'mark'>,
): Promise<requestsV1.MarkResponse> {
  try {
    await broker.mark({ name, id }, markerOf(marker), signal, timesForwarded);
    return { number };
  } catch (error) {
    return { number, error: toStatus(asApiError(error)) };
  }
}

/** @throws ApiError `INVALID_REQUEST` */
function markerOf(marker: requestsV1.Marker | undefined): Marker {
  const kind = marker?.kind;
  if (kind === 'begin' || kind === 'commit' || kind === 'abort') return { ...marker!, kind };
  const message = `expected a marker of the kind begin, commit or abort, got ${JSON.stringify(kind)}`;
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'marker' } });
}

function asApiError(error: unknown): ApiError {
  // The first node finds the leader itself.
  if (error instanceof ApiError) return withAddress(error, () => undefined);
  return new ApiError('INTERNAL', String(error), { cause: error });
}

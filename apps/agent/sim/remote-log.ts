import { ApiError, type ApiErrorCode, fromStatus, logV1, type ServiceClient } from '@commitlog/api';
import { StreamError } from '@commitlog/http';
import { baseOffsetOf, batchTypes, records, typeOf } from '@commitlog/record';
import {
  type ReadFrom,
  ReplicatedLogError,
  type ReplicatedLogErrorCode,
  type RequestResult,
  type ServedLog,
} from '@commitlog/replicated-log';
import { changeOf } from '@commitlog/replicated-log/conformance';
import { bufferOf, defaultContentType as contentType } from '@commitlog/runtime';
import type { SimulatedNode } from './node.js';

export interface RemoteLogInit {
  readonly name: string;
  /** Where the clients know the log to end. */
  readonly endOffset: number;
  /** The stream sequences of the HTTP requests that the log's clients have sent. */
  readonly posted: Set<string>;
  readonly signal: AbortSignal;
}

/** The errors that promise something about a call, as the clients of `pnpm sim log` know them. */
const promises: Partial<Readonly<Record<ApiErrorCode, ReplicatedLogErrorCode>>> = {
  NOT_LEADER: 'not-leader',
  NO_LEADER: 'unconfirmed',
  NO_SPACE: 'no-space',
  OVERLOADED: 'overloaded',
  OFFSET_MISMATCH: 'offset-mismatch',
  OFFSET_OUT_OF_RANGE: 'out-of-range',
  LOG_CLOSED: 'log-closed',
  UNKNOWN_PRODUCER: 'unknown-producer',
  PRODUCER_FENCED: 'fenced',
  SEQUENCE_GAP: 'sequence-gap',
  SEQUENCE_FORGOTTEN: 'sequence-stale',
};

/** Whether an append with this error is certainly not in the log. */
export function isRefusal({ code }: ApiError): boolean {
  return code in promises;
}

/** A log behind the public handlers of a node, for one call of a client of `pnpm sim log`. */
export function remoteLog(init: RemoteLogInit, node: SimulatedNode): ServedLog {
  const { name, endOffset, signal } = init;
  const client = node.channel.client(logV1.LogDefinition);
  const log: Pick<ServedLog, 'openProducer' | 'append' | 'appendRequest' | 'read'> & { endOffset: number } = {
    endOffset,
    openProducer: async (options) => {
      const request = logV1.OpenProducerRequest.fromPartial({ log: name, name: options?.name ?? '' });
      const { producerId, epoch } = await client.openProducer(request, { signal }).catch(throwAsLog);
      return { producerId: Number(producerId), producerEpoch: epoch };
    },
    append: async (batch, options) => {
      const expectedOffset = options?.expectedOffset;
      const request = {
        log: name,
        batch,
        ...(expectedOffset !== undefined && { expectedOffset: BigInt(expectedOffset) }),
      };
      const { baseOffset, term, appendTimeMs, isDuplicate } = await appendOne(client, request, { signal }).catch(
        throwAsLog,
      );
      const [offset, time] = [Number(baseOffset), Number(appendTimeMs)];
      return { baseOffset: offset, term: Number(term), appendTime: time, isDuplicate };
    },
    appendRequest: (batch) => post(init, batch, node).catch(throwAsLog),
    async *read({ from, follow = false, linearizable, maxBytes = 0 }) {
      const request = logV1.ReadRequest.fromPartial({
        ...{ log: name, from: fromOf(from), follow, responseBytesMax: maxBytes },
        ...(linearizable && { consistency: logV1.Consistency.LINEARIZABLE }),
      });
      try {
        for await (const response of client.read(request, { signal })) {
          const [bytes, nextOffset] = [bufferOf(response.batches), Number(response.nextOffset)];
          // A batch may begin before the requested offset.
          const wanted = typeof from === 'object' && 'offset' in from ? from.offset : 0;
          log.endOffset = Number(response.endOffset);
          if (bytes.length > 0) yield { bytes, firstOffset: Math.max(wanted, baseOffsetOf(bytes)), nextOffset };
        }
      } catch (error) {
        throwAsLog(error);
      }
    },
  };
  // No answer tells the commit index, and the clients use no other member.
  return Object.assign(log, { member: { status: { commitIndex: Number.POSITIVE_INFINITY } } }) as ServedLog;
}

/** Sends a batch on a stream of its own. @throws ApiError */
export async function appendOne(
  client: ServiceClient<typeof logV1.LogDefinition>,
  request: logV1.AppendRequest,
  settings: Parameters<typeof client.append>[0],
): Promise<logV1.Appended> {
  const stream = client.append(settings);
  void stream.write(request);
  stream.end();
  const results = [];
  for await (const { result } of stream) results.push(result);
  const [result] = results;
  if (result === undefined || results.length > 1) throw new Error(`an append has ${results.length} responses`);
  if (result.$case === 'error') throw fromStatus(result.value);
  return result.value;
}

const visitor = { subject: 'client', may: () => true, mayUse: () => true, done() {} };

/** Appends a request as the HTTP gateway does. */
async function post({ name, posted }: RemoteLogInit, batch: Buffer, node: SimulatedNode): Promise<RequestResult> {
  const { producer, streamSequence, close = false } = changeOf(batch)!;
  const values = typeOf(batch) === batchTypes.closing ? [] : Array.from(records(batch), ({ value }) => value);
  const append = { values, contentType, close, producer: producer!, streamSequence: streamSequence! };
  const isFirst = !posted.has(append.streamSequence);
  posted.add(append.streamSequence);
  const answer = await node.ask(
    (service, signal) =>
      service.node.streams.append(name, append, { subject: 'client', signal, visitor }).catch((error: unknown) => {
        throw signal.reason ?? error;
      }),
    (error) => error instanceof StreamError,
  );
  if (typeof answer === 'string') throw new ApiError('OUTCOME_UNKNOWN', answer);
  if (!(answer instanceof StreamError)) {
    // A node repeats a request whose stream has broken. The client expects only its own repeats.
    if (isFirst && answer.outcome === 'duplicate') throw new ApiError('OUTCOME_UNKNOWN', 'the node has repeated it');
    return answer as RequestResult;
  }
  if (answer.code === 'not-found') throw new ApiError('LOG_NOT_FOUND', answer.message);
  throw answer.code === 'unavailable' ? new ApiError('UNAVAILABLE', answer.message) : answer;
}

function fromOf(from: ReadFrom): logV1.ReadRequest['from'] {
  if (typeof from === 'string') return { $case: from, value: true };
  if ('offset' in from) return { $case: 'offset', value: BigInt(from.offset) };
  return 'last' in from ? { $case: 'last', value: BigInt(from.last) } : { $case: 'timeMs', value: BigInt(from.time) };
}

function throwAsLog(error: unknown): never {
  if (!(error instanceof ApiError) || !isRefusal(error)) throw error;
  const { actual, offset, start, end } = error.metadata;
  const fields = { actual: Number(actual), requested: Number(offset), first: Number(start), end: Number(end) };
  throw new ReplicatedLogError(promises[error.code]!, error.message, fields);
}

import {
  ApiError,
  type CallContext,
  type Handlers,
  type logV1,
  type Outgoing,
  offsetOutOfRange,
  requireInteger,
  requireOffset,
} from '@commitlog/api';
import { batchOf, type Session, type Slice, type Throttle, type Traffic, withAddress } from '@commitlog/broker';
import { isBlank, nextOffsetOf, type RecordView, recordsFrom } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import type { AppendObserver } from '../observability/request-metrics.js';
import { acceptedSlices } from './blanks.js';
import { callOf, type Listener } from './listener.js';
import {
  answerAppend,
  answerOpenProducer,
  paced,
  pacedAnswer,
  pauseResponseOf,
  readOptionsOf,
  readResponseOf,
} from './log-messages.js';
import { pipeline } from './pipeline.js';
import { answerProduceStream } from './produce-stream.js';
import { limitedSlices } from './record-limit.js';

export interface LogHandlersComponents extends Pick<Listener, 'addressOf'> {
  readonly sessionOf: (context: CallContext) => Session;
  readonly throttleOf: (traffic: Traffic, context: CallContext) => Throttle;
  /** The servers of a log or of the cluster, after waiting for a leader of `termMin` or later. */
  readonly serversOf: (
    context: CallContext,
    log?: string,
    termMin?: number,
    withSync?: boolean,
  ) => Promise<logV1.GetServersResponse>;
  readonly observeAppend: AppendObserver;
  /** Whether `Consume` and `ConsumeStream` answer as the older commit log service did. */
  readonly legacyClients: boolean;
  readonly clock: Clock;
}

/** Maximum number of unanswered appends on one stream. */
const inFlightMax = 1024;

/** The clients of `Consume` and `ConsumeStream` know neither forks nor compaction. */
const byOffset = { scope: 'stored', acceptsGaps: false } as const;

/** gRPC status of the older service for an offset outside the log. */
const legacyOutOfRange = 404;

/** The public gRPC service `log.v1.Log`. */
export class LogHandlers implements Handlers<typeof logV1.LogDefinition> {
  readonly #with: LogHandlersComponents;

  constructor(components: LogHandlersComponents) {
    this.#with = components;
  }

  async produce(request: logV1.ProduceRequest, context: CallContext): Promise<logV1.ProduceResponse> {
    const { sessionOf, throttleOf, addressOf } = this.#with;
    try {
      const value = requireValue(request);
      const offset = await sessionOf(context).appendValue({ log: request.log }, value);
      await throttleOf('grpcAppend', context).pass(value.length);
      return { offset: BigInt(offset) };
    } catch (error) {
      throw withAddress(error, addressOf);
    }
  }

  async produceStream(
    requests: AsyncIterable<logV1.ProduceRequest>,
    context: CallContext,
    responses: Outgoing<logV1.ProduceResponse>,
  ): Promise<void> {
    const { sessionOf, throttleOf, addressOf, clock } = this.#with;
    const session = sessionOf(context);
    const throttle = throttleOf('grpcAppend', context);
    /** The error of a record that has not reached the session, which cannot know of it. */
    let invalid: { readonly error: unknown } | undefined;
    const produce = async (request: logV1.ProduceRequest): Promise<number> => {
      if (invalid !== undefined) throw invalid.error;
      let batch: Buffer;
      try {
        batch = batchOf(requireValue(request));
      } catch (error) {
        invalid = { error };
        throw error;
      }
      const appended = session.append({ log: request.log }, batch, { needsPrevious: true });
      return (await appended.then(paced(throttle, batch.length))).baseOffset;
    };
    const ready = (): Promise<void> | undefined => throttle.ready() ?? session.readyForAppends();
    try {
      await answerProduceStream(requests, produce, responses, inFlightMax, clock, ready);
    } catch (error) {
      throw withAddress(error, addressOf);
    } finally {
      session.close();
    }
  }

  async consume(request: logV1.ConsumeRequest, context: CallContext): Promise<logV1.ConsumeResponse> {
    const session = this.#with.sessionOf(context);
    const [call, offset] = [callOf(request.log), requireOffset(request.offset)];
    try {
      let last: Slice | undefined;
      for await (last of session.read(call, { from: { offset }, maxBytes: 1, ...byOffset })) {
        if (last.bytes.length > 0 && isBlank(last.bytes)) throw recordAborted(offset, nextOffsetOf(last.bytes));
        for (const record of recordsFrom(last.bytes, offset)) {
          await this.#with.throttleOf('grpcRead', context).pass(record.value.length);
          return this.#responseOf(record);
        }
      }
      const start = last?.startOffset ?? (await session.bounds(call)).startOffset;
      throw offsetOutOfRange(offset, { start: Math.min(start, offset), end: offset });
    } catch (error) {
      throw this.#consumeError(error);
    }
  }

  async consumeStream(
    request: logV1.ConsumeRequest,
    context: CallContext,
    responses: Outgoing<logV1.ConsumeResponse>,
  ): Promise<void> {
    const session = this.#with.sessionOf(context);
    const [call, offset] = [callOf(request.log), requireOffset(request.offset)];
    const from = { offset };
    const throttle = this.#with.throttleOf('grpcRead', context);
    try {
      // The older service lets a stream that starts beyond the end wait for its offset.
      if (this.#with.legacyClients) {
        for await (const { nextOffset } of session.read(call, { from: 'end', ...byOffset })) {
          from.offset = Math.min(offset, nextOffset);
        }
      }
      for await (const { bytes } of session.read(call, { from, follow: true, ...byOffset })) {
        if (bytes.length > 0) await throttle.pass(bytes.length);
        for (const record of recordsFrom(bytes, offset)) await responses.write(this.#responseOf(record));
      }
    } catch (error) {
      throw this.#consumeError(error);
    }
  }

  async getServers(
    { log, minLeaderTerm, withSync }: logV1.GetServersRequest,
    context: CallContext,
  ): Promise<logV1.GetServersResponse> {
    const termMin = minLeaderTerm === undefined ? undefined : requireInteger('min_leader_term', minLeaderTerm, 0);
    return await this.#with.serversOf(context, log, termMin, withSync);
  }

  async append(
    requests: AsyncIterable<logV1.AppendRequest>,
    context: CallContext,
    responses: Outgoing<logV1.AppendResponse>,
  ): Promise<void> {
    const { sessionOf, throttleOf, addressOf } = this.#with;
    const session = sessionOf(context);
    const throttle = throttleOf('grpcAppend', context);
    const appendNow = async (request: logV1.AppendRequest): Promise<logV1.AppendResponse> => {
      const ended = this.#with.observeAppend(context);
      const response = await answerAppend(session, request, context, addressOf);
      ended(response.result);
      return response;
    };
    const append = (request: logV1.AppendRequest): Promise<logV1.AppendResponse> =>
      appendNow(request).then(pacedAnswer(throttle, request.batch.length));
    const ready = (): Promise<void> | undefined => throttle.ready() ?? session.readyForAppends();
    const answer = (response: logV1.AppendResponse): Promise<void> => responses.write(response);
    await pipeline(requests, append, answer, inFlightMax, ready).finally(() => session.close());
  }

  async read(
    request: logV1.ReadRequest,
    context: CallContext,
    responses: Pick<Outgoing<logV1.ReadResponse>, 'write'>,
  ): Promise<void> {
    const { sessionOf, throttleOf } = this.#with;
    const throttle = throttleOf(request.acceptsPauses ? 'announcedRead' : 'grpcRead', context);
    const announce = async (pauseMs: number): Promise<void> => {
      if (request.acceptsPauses) await responses.write(pauseResponseOf(pauseMs));
    };
    const options = readOptionsOf(request, context, throttle);
    const slices = sessionOf(context).read(callOf(request.log, request.logId), options);
    for await (const slice of acceptedSlices(request, limitedSlices(request, slices))) {
      if (slice.bytes.length > 0) await throttle.passRead(slice.bytes.length, context.signal, announce);
      await responses.write(readResponseOf(slice));
    }
  }

  openProducer(request: logV1.OpenProducerRequest, context: CallContext): Promise<logV1.OpenProducerResponse> {
    return answerOpenProducer(this.#with.sessionOf(context), request, this.#with.addressOf);
  }

  /** Gives an error the older service's status, where its clients are served. */
  #consumeError(error: unknown): unknown {
    if (!this.#with.legacyClients || !(error instanceof ApiError) || error.code !== 'OFFSET_OUT_OF_RANGE') return error;
    return new ApiError(error.code, error.message, { metadata: error.metadata, status: legacyOutOfRange });
  }

  #responseOf({ value, offset, term }: RecordView): logV1.ConsumeResponse {
    return { record: { value, offset: BigInt(offset), term: this.#with.legacyClients ? 0n : BigInt(term), type: 0 } };
  }
}

function recordAborted(offset: number, continueAt: number): ApiError {
  const message = `the record at offset ${offset} was aborted: continue at offset ${continueAt}`;
  return new ApiError('RECORD_ABORTED', message, { metadata: { offset, continue_at: continueAt } });
}

/** @throws ApiError `INVALID_REQUEST` */
function requireValue({ record }: logV1.ProduceRequest): Uint8Array {
  if (record !== undefined) return record.value;
  throw new ApiError('INVALID_REQUEST', 'expected a record, got none', { metadata: { field: 'record' } });
}

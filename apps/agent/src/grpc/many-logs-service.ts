import { setMaxListeners } from 'node:events';
import {
  ApiError,
  type CallContext,
  type Handlers,
  type logV1,
  type manyLogsV1,
  type Outgoing,
  type rpc,
  toStatus,
} from '@commitlog/api';
import type { Broker } from '@commitlog/broker';
import type { Followers } from '@commitlog/cluster';
import { type Clock, Pace, untilAborted } from '@commitlog/runtime';
import type { AppendObserver } from '../observability/request-metrics.js';
import { acceptedSlices } from './blanks.js';
import { Answers, handleBundle } from './bundles.js';
import { concurrently } from './concurrently.js';
import { callOf, type Listener, serversOf } from './listener.js';
import {
  answerAppend,
  answerOpenProducer,
  pacedAnswer,
  pauseResponseOf,
  readOptionsOf,
  readResponseOf,
} from './log-messages.js';
import { limitedSlices } from './record-limit.js';

export interface ManyLogsServiceComponents extends Listener {
  readonly broker: Pick<Broker, 'session' | 'throttle'>;
  readonly followers: Pick<Followers, 'report'>;
  readonly observeAppend: AppendObserver;
  readonly clock: Clock;
}

/** Maximum number of logs that one call locates. */
const locatedMax = 1000;
/** Maximum number of open reads on one stream. */
const readsMax = 10_000;
/** Number of reads of a stream that begin in one turn of the event loop: about 10 ms of work. */
const readsPerTurn = 32;
/** Maximum size of the responses that all reads of a stream prepare at the same time, in bytes. */
const preparedBytesMax = 64 * 1024 * 1024;
/**
 * A read waits for its responses to be sent only after this many bytes. So the beginning, the
 * records and the end of a short read travel in one bundle.
 */
const unsentBytesMax = 64 * 1024;
/** The memory of a response besides its batches. */
const responseOverheadBytes = 1024;

const success: rpc.Status = { code: 0, message: '', details: [] };

type AppendResult = manyLogsV1.AppendManyResponse['result'];

/**
 * The public gRPC service `log.v1.ManyLogs`: appends and reads of many logs over one stream. An
 * error of one log does not concern the others.
 */
export class ManyLogsService implements Handlers<typeof manyLogsV1.ManyLogsDefinition> {
  readonly #with: ManyLogsServiceComponents;

  constructor(components: ManyLogsServiceComponents) {
    this.#with = components;
  }

  async locateLogs(
    { logs: names, forAppend, wholeLog }: manyLogsV1.LocateLogsRequest,
    context: CallContext,
  ): Promise<manyLogsV1.LocateLogsResponse> {
    const session = this.#with.broker.session(context);
    if (names.length > locatedMax) {
      const message = `logs: expected at most ${locatedMax} names, got ${names.length}`;
      throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'logs' } });
    }
    const options = { isForAppend: forAppend };
    const whole = wholeLog === undefined ? undefined : await session.names.resolve(wholeLog, 'known');
    const located = whole ? (await session.locateAll([whole], options))[0]! : await session.locate(names, options);
    const { servers, batchBytesMax, acceptsLz4 } = serversOf(await session.leaderOf(), this.#with);
    const led = whole ? this.#with.followers.report() : [];
    const inSyncByGroup = new Map(led.map(({ group, inSync }) => [group, { ids: inSync }]));
    return {
      servers,
      batchBytesMax,
      acceptsLz4,
      logs: located.map((location) =>
        location instanceof ApiError
          ? { serverIds: [], leaderId: '', term: 0n, error: toStatus(location) }
          : {
              serverIds: [...location.nodes],
              leaderId: location.leader ?? '',
              term: BigInt(location.term),
              error: undefined,
              inSync: inSyncByGroup.get(location.group ?? ''),
            },
      ),
    };
  }

  async appendMany(
    requests: AsyncIterable<manyLogsV1.AppendManyRequest>,
    context: CallContext,
    responses: Outgoing<manyLogsV1.AppendManyResponse>,
  ): Promise<void> {
    const { broker, addressOf, observeAppend } = this.#with;
    // Requests that wait listen for the end of the call, and there may be thousands.
    setMaxListeners(0, context.signal);
    const session = broker.session(context);
    const throttle = broker.throttle('grpcAppend', context);
    const answers = new Answers<manyLogsV1.AppendManyResponse>(responses);
    /** The last response for each log that has unanswered batches. */
    const last = new Map<string, Promise<unknown>>();
    // Not `async`, like its caller: a refused batch would stay in memory until its answer is sent.
    const append = (number: bigint, request: logV1.AppendRequest): Promise<void> =>
      // The session refuses what exceeds its memory. Reading no further requests instead would let
      // one log hold up the others.
      answerInOrder(
        number,
        request.log,
        answerAppend(session, request, context, addressOf).then(pacedAnswer(throttle, request.batch.length)),
      );
    const answerInOrder = (number: bigint, log: string, appended: Promise<logV1.AppendResponse>): Promise<void> => {
      const before = last.get(log);
      const ended = observeAppend(context);
      const inOrder = before === undefined ? appended : Promise.all([appended, before]).then(([response]) => response);
      last.set(log, inOrder);
      return inOrder.then(({ result }) => {
        if (last.get(log) === inOrder) last.delete(log);
        ended(result);
        return answers.write({ number, result });
      });
    };
    const openProducer = async (number: bigint, request: logV1.OpenProducerRequest): Promise<void> => {
      const opened = answerOpenProducer(session, request, addressOf);
      const result = await opened.then((value): AppendResult => ({ $case: 'opened', value }), refusalOf);
      await answers.write({ number, result });
    };
    const handle = ({ number, action, acceptsBundles }: manyLogsV1.AppendManyRequest): Promise<void> => {
      if (acceptsBundles) answers.useBundles(this.#with.clock);
      switch (action?.$case) {
        case 'bundle':
          return handleBundle(action.value, handle);
        case 'append':
          return append(number, action.value);
        case 'openProducer':
          return openProducer(number, action.value);
        case undefined:
          throw missing('action');
      }
    };
    await concurrently(requests, handle, () => throttle.ready() ?? answers.written).finally(() => session.close());
  }

  async readMany(
    requests: AsyncIterable<manyLogsV1.ReadManyRequest>,
    context: CallContext,
    responses: Outgoing<manyLogsV1.ReadManyResponse>,
  ): Promise<void> {
    const reads = new Map<bigint, OpenRead>();
    const answers = new Answers<manyLogsV1.ReadManyResponse>(responses);
    const { broker } = this.#with;
    const { signal } = context;
    // Its reads wait in one queue, so that many of them cannot exceed the quota.
    const announced = broker.throttle('announcedRead', context);
    const pace = new Pace({ clock: this.#with.clock }, readsPerTurn);
    // One listener serves all reads of the call.
    signal.addEventListener('abort', () => {
      for (const read of reads.values()) read.end(signal.reason);
    });
    const begin = async (number: bigint, request: logV1.ReadRequest): Promise<void> => {
      signal.throwIfAborted();
      if (reads.has(number)) throw new ApiError('INVALID_REQUEST', `expected a new number, got ${number} again`);
      const read = new OpenRead();
      reads.set(number, read);
      const caller = { ...context, signal: read.signal };
      const session = broker.session(caller);
      const throttle = request.acceptsPauses ? announced : broker.throttle('grpcRead', caller);
      const respond = (value: logV1.ReadResponse): Promise<void> =>
        answers.write({ number, result: { $case: 'response', value } }, value.batches.length);
      const announce = async (pauseMs: number): Promise<void> => {
        if (request.acceptsPauses) await respond(pauseResponseOf(pauseMs));
      };
      let end = success;
      let revoked: rpc.Status | undefined;
      const removeCheck = context.onPolicyChange?.(() => {
        try {
          if (!read.signal.aborted) session.require('consume', request.log);
        } catch (error) {
          revoked = statusOf(error);
          read.end(error);
        }
      });
      try {
        if (reads.size > readsMax) throw new ApiError('OVERLOADED', `a stream has at most ${readsMax} reads`);
        await pace.next();
        read.signal.throwIfAborted();
        const { responseBytesMax } = request;
        const shareBytes = Math.floor(preparedBytesMax / reads.size);
        const shared = { ...request, responseBytesMax: Math.min(responseBytesMax || shareBytes, shareBytes) };
        const options = { ...readOptionsOf(shared, context, throttle), failover: 'client' } as const;
        const slices = session.read(callOf(request.log, request.logId), options);
        let unsentBytes = 0;
        for await (const slice of acceptedSlices(request, limitedSlices(request, slices))) {
          await read.accepted();
          const paused = slice.bytes.length > 0 && throttle.passRead(slice.bytes.length, read.signal, announce);
          if (paused) await paused;
          session.require('consume', request.log);
          const written = respond(readResponseOf(slice));
          unsentBytes += responseOverheadBytes + slice.bytes.length;
          if (unsentBytes < Math.min(shareBytes, unsentBytesMax)) continue;
          await written;
          unsentBytes = 0;
        }
      } catch (error) {
        if (!read.signal.aborted) end = statusOf(error);
      }
      reads.delete(number);
      removeCheck?.();
      const status = read.signal.aborted ? revoked : end;
      if (status !== undefined) await answers.write({ number, result: { $case: 'end', value: status } });
    };
    const handle = async ({ number, action, acceptsBundles }: manyLogsV1.ReadManyRequest): Promise<void> => {
      if (acceptsBundles) answers.useBundles(this.#with.clock);
      switch (action?.$case) {
        case 'bundle':
          return await handleBundle(action.value, handle);
        case 'read':
          return await begin(number, action.value);
        case 'more':
          return reads.get(number)?.accept(action.value);
        case 'cancel':
          return reads.get(number)?.end(new ApiError('CANCELLED', 'the client has ended the read'));
        case undefined:
          throw missing('action');
      }
    };
    await concurrently(requests, handle, () => answers.written);
  }
}

/** A read whose client accepts a limited number of responses. */
class OpenRead {
  readonly #ended = new AbortController();
  #left = 1;
  #more = (): void => {};

  /** Aborted when the client ends the read or the whole call, or loses its permission. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  accept(count: number): void {
    this.#left += count;
    this.#more();
  }

  /** Waits until the client accepts another response. @throws the signal's reason */
  async accepted(): Promise<void> {
    while (this.#left === 0) {
      const more = new Promise<void>((resolve) => {
        this.#more = resolve;
      });
      await untilAborted(more, this.signal);
    }
    this.#left -= 1;
  }

  end(reason: unknown): void {
    this.#ended.abort(reason);
  }
}

/** @throws the error itself if it is a defect, which ends the call */
function statusOf(error: unknown): rpc.Status {
  if (error instanceof ApiError) return toStatus(error);
  throw error;
}

function refusalOf(error: unknown): AppendResult {
  return { $case: 'error', value: statusOf(error) };
}

function missing(field: string): ApiError {
  return new ApiError('INVALID_REQUEST', `expected the field "${field}", got none`, { metadata: { field } });
}

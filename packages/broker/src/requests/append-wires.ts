import { type logV1, manyLogsV1, type rpc } from '@commitlog/api';
import { requestsV1 } from '@commitlog/api/peer';
import type { ForwardedStream } from '@commitlog/cluster';
import type { Marker, RequestResult } from '@commitlog/replicated-log';
import type { Appended, AppendOptions } from '../calls/append-types.js';

/* The RPCs by which other nodes accept appends. They differ only in their encoding. */

export interface ForwardedAppend {
  readonly log: string;
  readonly logId: string | undefined;
  /** Whether it takes effect once even if it is also sent to another node. */
  readonly isRepeatable: boolean;
}

export type ForwardedBatch = ForwardedAppend & { readonly batch: Buffer; readonly options?: AppendOptions };
export type ForwardedRequest = ForwardedAppend & {
  readonly batch: Buffer;
  readonly timesForwarded: number;
  readonly mayChangeCrons?: boolean | undefined;
};
export type ForwardedMarker = ForwardedAppend & {
  readonly logId: string;
  readonly marker: Marker;
  readonly timesForwarded: number;
};

interface Outcome<Answer> {
  readonly answer?: Answer;
  readonly error?: rpc.Status | undefined;
}

/** A stream of appends to another node. They are numbered from 1. */
export interface AppendWire<Append, Answer> extends Pick<ForwardedStream, 'release' | 'isOutdated'> {
  readonly stream: { readonly unsentBytes: number; end(): void };
  readonly write: (number: number, append: Append) => Promise<unknown>;
  /** Returns or throws when the stream has ended. */
  readonly receive: (onOutcome: (number: number, outcome: Outcome<Answer>) => void) => Promise<void>;
}

/** Different logs answer in any order, so one without a quorum does not hold up the others. */
export function batchWire({ channel, settings, ...call }: ForwardedStream): AppendWire<ForwardedBatch, Appended> {
  const stream = channel.client(manyLogsV1.ManyLogsDefinition).appendMany(settings);
  return {
    ...call,
    stream,
    write: (number, append) =>
      stream.write({ number: BigInt(number), action: { $case: 'append', value: requestOf(append) } }),
    async receive(onOutcome) {
      for await (const { number, result } of stream) onOutcome(Number(number), outcomeOf(result));
    },
  };
}

/** HTTP requests are answered in any order. */
export function requestWire({
  channel,
  settings,
  ...call
}: ForwardedStream): AppendWire<ForwardedRequest, RequestResult> {
  const stream = channel.client(requestsV1.RequestServiceDefinition).append(settings);
  return {
    ...call,
    stream,
    write: (number, { log, logId, batch, timesForwarded, mayChangeCrons }) =>
      stream.write({ number, log, logId, batch, timesForwarded, mayChangeCrons }),
    async receive(onOutcome) {
      for await (const { number, outcome } of stream) {
        if (outcome?.$case === 'result') onOutcome(number, { answer: outcome.value as RequestResult });
        else onOutcome(number, { error: outcome?.value });
      }
    },
  };
}

/** Markers are answered in any order. Only nodes may open this stream. */
export function markerWire({ channel, settings, ...call }: ForwardedStream): AppendWire<ForwardedMarker, 'marked'> {
  const stream = channel.client(requestsV1.RequestServiceDefinition).mark(settings);
  return {
    ...call,
    stream,
    write: (number, { log, logId, marker, timesForwarded }) =>
      stream.write({ number, log, logId, marker, timesForwarded }),
    async receive(onOutcome) {
      for await (const { number, error } of stream) onOutcome(number, error ? { error } : { answer: 'marked' });
    },
  };
}

function requestOf({ log, logId, batch, options = {} }: ForwardedBatch): logV1.AppendRequest {
  const { group, registersProducer, isTransactional, needsPrevious, allowsMovedKeys, mayChangeCrons } = options;
  const expectedOffset = options.expectedOffset === undefined ? undefined : BigInt(options.expectedOffset);
  return {
    log,
    logId,
    batch,
    group,
    registersProducer,
    isTransactional,
    needsPrevious,
    allowsMovedKeys,
    mayChangeCrons,
    expectedOffset,
  };
}

function outcomeOf(result: manyLogsV1.AppendManyResponse['result']): Outcome<Appended> {
  if (result?.$case !== 'appended') return { error: result?.$case === 'error' ? result.value : undefined };
  const { baseOffset, term, appendTimeMs, isDuplicate } = result.value;
  const answer = { baseOffset: Number(baseOffset), term: Number(term), appendTime: Number(appendTimeMs), isDuplicate };
  return { answer };
}

import { context, type Link, ROOT_CONTEXT, type Span, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { requireRecordFields } from '../append/batch-records.js';
import type { ConsumerObserver, Handler, HandlerInput, Transformer } from '../connection/consumer-observer.js';
import type { CommitlogError } from '../errors.js';
import type { HandlerContext, TransformOutput } from '../public/handler.js';
import { headersOf, type LogRecord, type NewRecord, type Tombstone } from '../public/record.js';
import { verdictOf } from '../public/verdicts.js';
import { describeThrown } from '../thrown.js';
import { isThenable } from '../waiting/thenable.js';
import { stackText } from './stack-text.js';
import { activeTrace, detached, originOf, tracer, withTraceHeaders } from './trace-context.js';

/** OpenTelemetry's default limit for the links of a span. */
const linksMax = 128;

/** Process warnings, and `process` spans by OpenTelemetry's semantic conventions for messaging. */
export class ConsumerObservation implements ConsumerObserver {
  readonly detached: ConsumerObserver['detached'] = detached;
  readonly #group: string;
  readonly #hasTraceHeaders: boolean;
  /** False after a span has shown that the program has no tracer provider. */
  #mayTrace = true;

  constructor(group: string, hasTraceHeaders: boolean) {
    this.#group = group;
    this.#hasTraceHeaders = hasTraceHeaders;
  }

  handler<Input extends HandlerInput, Result>(handler: Handler<Input, Result>): Handler<Input, Result> {
    return (input, about) => (this.#mayTrace ? this.#traced(handler, input, about) : handler(input, about));
  }

  transformer<T, U>(handler: Transformer<T, U>): Transformer<T, U> {
    if (!this.#hasTraceHeaders) return this.handler(handler);
    const traced = (output: TransformOutput<U>): TransformOutput<U> =>
      Array.isArray(output) ? output.map(withTrace<U>) : withTrace(output as NewRecord<U>);
    return this.handler((record: LogRecord<T>, about) => {
      const output = handler(record, about);
      return isThenable(output) ? Promise.resolve(output).then(traced) : traced(output);
    });
  }

  /** A provider may be registered at any time. */
  synced(): void {
    this.#mayTrace = true;
  }

  warn({ code, message }: Pick<CommitlogError, 'code' | 'message'>, thrown?: unknown): void {
    const stack = thrown !== undefined && { detail: stackText(thrown) };
    process.emitWarning(`consumer of group "${this.#group}": ${message}`, { type: 'CommitlogWarning', code, ...stack });
  }

  #traced<Input extends HandlerInput, Result>(
    handler: Handler<Input, Result>,
    input: Input,
    about: HandlerContext,
  ): Result {
    const span = this.#startSpan(input, about);
    this.#mayTrace = trace.isSpanContextValid(span.spanContext());
    return this.#mayTrace ? runIn(span, () => handler(input, about)) : handler(input, about);
  }

  #startSpan(input: HandlerInput, { log, attempt }: HandlerContext): Span {
    const isBatch = 'records' in input;
    const attributes = {
      'messaging.system': 'commitlog',
      'messaging.operation.name': 'process',
      'messaging.operation.type': 'process',
      'messaging.destination.name': log,
      'messaging.consumer.group.name': this.#group,
      ...(isBatch && { 'messaging.batch.message_count': input.records.length }),
      'messaging.commitlog.offset': isBatch ? input.firstOffset : input.offset,
      'messaging.commitlog.attempt': attempt,
    };
    const links = linksOf(isBatch ? input.records : [input]);
    return tracer.startSpan(`process ${log}`, { kind: SpanKind.CONSUMER, attributes, links }, ROOT_CONTEXT);
  }
}

function linksOf(records: readonly LogRecord<unknown>[]): Link[] {
  const links = new Map<string, Link>();
  for (const record of records) {
    const origin = originOf(record);
    if (origin !== undefined) links.set(origin.traceId + origin.spanId, { context: origin });
    if (links.size === linksMax) break;
  }
  return [...links.values()];
}

/** Ends the span when `work` has ended. Returns a promise only if `work` does. */
function runIn<Result>(span: Span, work: () => Result): Result {
  const succeeded = <Value>(value: Value): Value => {
    span.end();
    return value;
  };
  const failed = (error: unknown): never => {
    const isPostponed = typeof verdictOf(error) === 'object';
    if (!isPostponed) {
      span.setAttribute('error.type', error instanceof Error ? error.name : '_OTHER');
      span.setStatus({ code: SpanStatusCode.ERROR, message: describeThrown(error) });
    }
    span.end();
    throw error;
  };
  return context.with(trace.setSpan(ROOT_CONTEXT, span), () => {
    try {
      const result = work();
      return isThenable(result) ? (Promise.resolve(result).then(succeeded, failed) as Result) : succeeded(result);
    } catch (error) {
      return failed(error);
    }
  });
}

/** Leaves a missing result unchanged. */
function withTrace<U>(result: NewRecord<U> | Tombstone): NewRecord<U> | Tombstone {
  const active = activeTrace();
  if (active === undefined || !result) return result;
  // The copy has only the known fields, so the later check would pass.
  requireRecordFields(result);
  // A spread would lose the getters of a class.
  const { value, tombstone, key, producerTimeMs, headers = [] } = result as NewRecord<U> & Partial<Tombstone>;
  return {
    ...{ value, key, producerTimeMs, headers: withTraceHeaders(headersOf(headers), active) },
    ...(tombstone !== undefined && { tombstone }),
  };
}

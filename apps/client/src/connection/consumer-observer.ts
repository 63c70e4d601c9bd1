import type { CommitlogError } from '../errors.js';
import type { HandlerContext, TransformOutput } from '../public/handler.js';
import type { LogRecord, RecordBatch } from '../public/record.js';

export type HandlerInput = LogRecord<unknown> | RecordBatch<unknown>;
export type Handler<Input, Result> = (input: Input, context: HandlerContext) => Result;
export type Transformer<T, U> = Handler<LogRecord<T>, TransformOutput<U> | Promise<TransformOutput<U>>>;

/** Traces and warnings of one consumer. */
export interface ConsumerObserver {
  /** Makes each call of a handler run in a span. */
  handler<Input extends HandlerInput, Result>(handler: Handler<Input, Result>): Handler<Input, Result>;
  /** The same for `transform`, whose results may carry the context of that span. */
  transformer<T, U>(handler: Transformer<T, U>): Transformer<T, U>;
  /** Runs work that does not belong to the caller's trace. */
  detached<Result>(work: () => Result): Result;
  /** Called about once a second. */
  synced(): void;
  /** Reports a problem that no callback has taken, with the stack of `thrown`. */
  warn(problem: Pick<CommitlogError, 'code' | 'message'>, thrown?: unknown): void;
}

export const unobserved: ConsumerObserver = {
  handler: (handler) => handler,
  transformer: (handler) => handler,
  detached: (work) => work(),
  synced() {},
  warn() {},
};

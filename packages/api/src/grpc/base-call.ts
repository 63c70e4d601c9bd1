import { constants, type ServerHttp2Stream } from 'node:http2';
import { PassThrough } from 'node:stream';
import { type ServerInterceptingCallInterface, status as statusCodes } from '@grpc/grpc-js';
import { BaseServerInterceptingCall } from '@grpc/grpc-js/build/src/server-interceptors.js';
import { ApiError } from '../errors.js';
import { type GrpcCodeName, grpcCodeName } from '../grpc-code.js';
import { requireInternals } from './internals.js';
import { type LargeMessages, largeMessageMs, noSpace, tooSlow } from './large-messages.js';
import { fromTrailer, type Trailer, toTrailer, withDetails } from './trailer.js';

/**
 * The call below all interceptors. This file uses members of grpc-js 1.14.7 that are not part of
 * its API, because grpc-js sends some errors without telling interceptors (a message that is too
 * long or invalid), decompresses all messages of a frame at once, and keeps a stream open whose
 * client neither reads nor ends. base-call.integration.test.ts fails when these members change.
 */
interface Internals {
  stream: ServerHttp2Stream;
  decoder: { readonly readState: number; readonly readMessageSize: number };
  handleDataFrame(data: Buffer): void;
  decompressMessage(message: Buffer, encoding: string): Buffer | Promise<Buffer>;
  sendStatus(status: Trailer): void;
}

/** @throws Error if calls lack one of the {@link Internals}. A server checks before it listens */
export function requireCallInternals(): void {
  const call: unknown = Reflect.construct(BaseServerInterceptingCall, [new PassThrough(), {}, null, {}, {}]);
  requireInternals('a call of grpc-js', call, {
    stream: 'object',
    'decoder.readState': 'number',
    'decoder.readMessageSize': 'number',
    handleDataFrame: 'function',
    decompressMessage: 'function',
    sendStatus: 'function',
  });
}

/** Time for a stream to close by itself after its end, in milliseconds. */
export const lingerMs = 500;

export interface BaseCall {
  /** Ends the call with an error. Closes the stream if the client does not do so soon. */
  end(trailer: Trailer): void;
  /** Allows grpc-js to decompress one more message. Call this when the handler takes a message. */
  allowMessage(): void;
  /** The same object for all calls of a connection. */
  readonly connection: object;
  /** Bytes that the connection has received, for all of its calls. */
  bytesReceived(): number;
}

/**
 * Reports how the call ends, and closes its stream afterwards.
 *
 * @param onEnd called once, before the status is sent
 */
export function takeBaseCall(
  call: ServerInterceptingCallInterface,
  onEnd: (code: GrpcCodeName, error: ApiError | undefined) => void,
): BaseCall {
  const base = call as unknown as Internals;
  const send = base.sendStatus.bind(base);
  let hasEnded = false;
  base.sendStatus = (status) => {
    const trailer = withDetails(status, explain);
    if (!hasEnded) {
      hasEnded = true;
      const isSuccess = trailer.code === statusCodes.OK;
      onEnd(grpcCodeName(trailer.code), isSuccess ? undefined : fromTrailer(trailer));
      // A client may take its time to read a response. After that, the stream is closed, even if
      // the client continues to send.
      if (isSuccess && !base.stream.writableFinished) base.stream.once('finish', () => cutIfItLingers(base.stream));
      else cutIfItLingers(base.stream);
    }
    send(trailer);
  };
  // If a client resets a stream without an error, Node.js waits until all received data was read,
  // possibly without end. But `close()` emits this event, too, just before it passes on the reset.
  base.stream.once('aborted', () => process.nextTick(() => base.stream.destroy()));
  const { session } = base.stream;
  return {
    end: (trailer) => base.sendStatus(trailer),
    allowMessage: decompressInTurn(base),
    connection: session ?? base.stream,
    bytesReceived: () => (session === undefined || session.destroyed ? 0 : session.socket.bytesRead),
  };
}

/**
 * A kilobyte can contain a compressed megabyte, and a frame dozens of them. So each message is
 * decompressed when the handler takes it.
 *
 * @returns a function that allows one more message
 */
function decompressInTurn(base: Internals): () => void {
  const decompress = base.decompressMessage.bind(base);
  const waiting: Array<() => void> = [];
  let allowed = 0;
  base.decompressMessage = (message, encoding) => {
    if (allowed > 0) {
      allowed -= 1;
      return decompress(message, encoding);
    }
    return new Promise<void>((resolve) => waiting.push(resolve)).then(() => decompress(message, encoding));
  };
  return () => {
    const next = waiting.shift();
    if (next === undefined) allowed += 1;
    else next();
  };
}

/** `StreamDecoder.readState` while a message is incomplete and its length is known. */
const readingMessage = 2;

/**
 * Ends the call if it sends a large message for which there is no space.
 *
 * @param onLarge called when a large message begins, which has a time limit of its own
 * @returns releases the space of the last message. Pass `isOver` when the call has ended: further
 *   data from its client is ignored
 */
export function boundLargeMessages(
  call: ServerInterceptingCallInterface,
  messages: LargeMessages,
  onLarge: () => void,
): (isOver: boolean) => void {
  const base = call as unknown as Internals;
  const handle = base.handleDataFrame.bind(base);
  const decompress = base.decompressMessage.bind(base);
  let release: (() => void) | undefined;
  const decompressed: (() => void)[] = [];
  let timer: NodeJS.Timeout | undefined;
  let hasEnded = false;
  const refuse = (): void => {
    hasEnded = true;
    base.sendStatus(toTrailer(noSpace()));
  };
  const isReceiving = (): boolean => base.decoder.readState === readingMessage;
  base.handleDataFrame = (data) => {
    handle(data);
    if (hasEnded || release !== undefined || !isReceiving() || !messages.isLarge(base.decoder.readMessageSize)) return;
    release = messages.enter(base.decoder.readMessageSize);
    if (release === undefined) refuse();
    else {
      onLarge();
      timer = setTimeout(() => {
        if (isReceiving()) base.sendStatus(toTrailer(tooSlow()));
      }, largeMessageMs).unref();
    }
  };
  const decompressBounded = async (message: Buffer, encoding: string): Promise<Buffer> => {
    const bytes = await messages.inTurn(async () => (hasEnded ? empty : await decompress(message, encoding)));
    if (hasEnded || !messages.isLarge(bytes.length)) return bytes;
    const leave = messages.enter(bytes.length);
    if (leave === undefined) {
      refuse();
      return empty;
    }
    // A client may send two messages where one is expected.
    decompressed.push(leave);
    return bytes;
  };
  base.decompressMessage = (message, encoding) =>
    encoding === 'identity' ? decompress(message, encoding) : decompressBounded(message, encoding);
  return (isOver) => {
    hasEnded ||= isOver;
    clearTimeout(timer);
    release?.();
    release = undefined;
    for (const leave of decompressed.splice(0)) leave();
  };
}

const empty = Buffer.alloc(0);

function cutIfItLingers(stream: ServerHttp2Stream): void {
  if (stream.destroyed) return;
  const timer = setTimeout(() => {
    if (stream.destroyed) return;
    // A client that does not read gets a cancellation instead of a status. One that has read the
    // status and still sends is asked to stop.
    stream.close(stream.writableFinished ? constants.NGHTTP2_NO_ERROR : constants.NGHTTP2_CANCEL);
  }, lingerMs).unref();
  stream.once('close', () => clearTimeout(timer));
}

/** grpc-js ends its messages with the length and the limit: `(3000000 vs 2097152)`. */
function tooLarge(text: string): ApiError {
  const limit = / vs\.? (\d+)\)/.exec(text)?.[1];
  return new ApiError('MESSAGE_TOO_LARGE', text, { metadata: limit === undefined ? {} : { limit } });
}

/**
 * Errors of grpc-js, and the errors that clients get instead. Invalid bytes from a client are never
 * an internal error.
 */
const own: ReadonlyArray<readonly [code: number, text: string, error: (text: string) => ApiError]> = [
  [statusCodes.INTERNAL, 'Error deserializing request', (text) => new ApiError('MALFORMED_MESSAGE', malformed(text))],
  [statusCodes.INTERNAL, 'Failed to decompress', (text) => new ApiError('MALFORMED_MESSAGE', malformed(text))],
  [
    statusCodes.INTERNAL,
    'Invalid grpc-timeout',
    (text) => new ApiError('INVALID_REQUEST', text, { metadata: { field: 'grpc-timeout' } }),
  ],
  [statusCodes.RESOURCE_EXHAUSTED, 'Received message', tooLarge],
  [statusCodes.RESOURCE_EXHAUSTED, 'Sent message', tooLarge],
  [statusCodes.DEADLINE_EXCEEDED, '', () => new ApiError('DEADLINE_EXCEEDED', 'the deadline of the call has passed')],
];

const malformed = (text: string): string => `the message cannot be decoded: ${text.toLowerCase()}`;

function explain(status: Trailer): ApiError {
  const match = own.find(([code, text]) => code === status.code && status.details.startsWith(text));
  return match === undefined ? fromTrailer(status) : match[2](status.details);
}

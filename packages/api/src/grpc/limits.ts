import { batchBytesMaxLargest } from '@commitlog/record';
import type { ChannelOptions } from '@grpc/grpc-js';

/** Limits of one end of a connection for data and calls from the other end. */
export interface Limits {
  /**
   * Maximum size of a decompressed message, in bytes. Larger ones are refused with
   * `MESSAGE_TOO_LARGE`. Default: the largest batch and 64 KiB.
   */
  readonly messageBytesMax: number;
  /**
   * Memory limit for all messages of clients above 2 MiB in a server, in bytes. Further ones are
   * refused with `OVERLOADED`. Default: 64 MiB.
   */
  readonly largeMessagesBytesMax?: number;
  /** HTTP/2 receive window of a stream, in bytes: 65,535 to 2^31−1. */
  readonly streamWindowBytes: number;
  /** HTTP/2 receive window of a connection, in bytes: 65,535 to 2^31−1. */
  readonly connectionWindowBytes: number;
  /** Maximum number of open calls per connection. Further calls wait at the client. */
  readonly streamsMax: number;
  /** Maximum size of a call's headers, names and values, in bytes. */
  readonly headerBytesMax: number;
  /** Maximum number of headers of a call. */
  readonly headersMax: number;
  /**
   * Memory limit of a server's connection in Node.js, in megabytes. Above it, new calls are
   * refused. It does not apply to channels.
   */
  readonly sessionMemoryMb: number;
  /**
   * Maximum number of open calls of all clients, without those of nodes. Further calls are refused
   * with `OVERLOADED`.
   */
  readonly callsMax: number;
  /**
   * Maximum number of client connections. A further one is closed at once, or replaces one of the
   * address that has the most.
   */
  readonly connectionsMax: number;
  /**
   * Maximum number of connections from nodes. During TLS handshakes, the sum of both limits
   * applies.
   */
  readonly nodeConnectionsMax: number;
  /** Time limit for the start of HTTP/2 on a new connection, in milliseconds. */
  readonly prefaceMs: number;
  /** Time limit for a client's answer to a ping, in milliseconds. Default: 10,000. */
  readonly pingTimeoutMs?: number;
  /**
   * Time limit for the first message of a call, in milliseconds. It starts again while the
   * connection is busy with messages of other calls. Messages above 2 MiB have more time. It does
   * not apply to methods for nodes.
   */
  readonly firstMessageMs: number;
}

const mebibyte = 1_048_576;
const bytesMax = 2 ** 31 - 1;

/** Longest time of a Node.js timer, in milliseconds: 24.8 days. */
export const timerMsMax: number = 2 ** 31 - 1;

const ranges: { readonly [K in keyof Limits]-?: readonly [min: number, max: number] } = {
  messageBytesMax: [1, bytesMax],
  largeMessagesBytesMax: [1, bytesMax],
  streamWindowBytes: [65_535, bytesMax],
  connectionWindowBytes: [65_535, bytesMax],
  streamsMax: [1, 2 ** 32 - 1],
  headerBytesMax: [1, 2 ** 32 - 1],
  headersMax: [4, bytesMax],
  sessionMemoryMb: [1, bytesMax],
  callsMax: [1, bytesMax],
  connectionsMax: [1, 2 ** 30],
  nodeConnectionsMax: [1, 2 ** 30],
  prefaceMs: [1, timerMsMax],
  pingTimeoutMs: [1, timerMsMax],
  firstMessageMs: [1, timerMsMax],
};

/**
 * Adds the defaults.
 *
 * @throws RangeError for a limit that is out of range or not an integer
 */
export function limitsOf(init: Partial<Limits> = {}): Required<Limits> {
  const limits = { ...limitsDefault, ...init };
  for (const [name, [min, max]] of Object.entries(ranges)) requireWithin(name, limits[name as keyof Limits], min, max);
  return limits;
}

/**
 * Deadline of calls that set none, in milliseconds.
 * @throws RangeError unless it is from 1 to 2^31−1
 */
export function defaultDeadline(deadlineMs = 10_000): number {
  requireWithin('deadlineMs', deadlineMs, 1, timerMsMax);
  return deadlineMs;
}

function requireWithin(name: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw new RangeError(`${name} must be an integer from ${min} to ${max}, got ${value}`);
}

export const limitsDefault: Required<Limits> = {
  messageBytesMax: batchBytesMaxLargest + 65_536,
  largeMessagesBytesMax: 64 * mebibyte,
  streamWindowBytes: 4 * mebibyte,
  connectionWindowBytes: 8 * mebibyte,
  streamsMax: 128,
  headerBytesMax: 16_384,
  headersMax: 128,
  sessionMemoryMb: 64,
  callsMax: 8192,
  connectionsMax: 4096,
  nodeConnectionsMax: 1024,
  prefaceMs: 5000,
  pingTimeoutMs: 10_000,
  firstMessageMs: 10_000,
};

/** How often a server pings its clients, in milliseconds. For clients, see silence.ts. */
export const pingEveryMs = 30_000;

/**
 * Options of grpc-js for a server. http2-server.ts sets the limits for which there is no option.
 */
export function serverOptions(limits: Required<Limits>): ChannelOptions {
  return {
    'grpc.max_receive_message_length': limits.messageBytesMax,
    'grpc.max_send_message_length': limits.messageBytesMax,
    'grpc.max_concurrent_streams': limits.streamsMax,
    'grpc-node.max_session_memory': limits.sessionMemoryMb,
    'grpc.keepalive_time_ms': pingEveryMs,
    'grpc.keepalive_timeout_ms': limits.pingTimeoutMs,
    // Channelz records every connection and call.
    'grpc.enable_channelz': 0,
  };
}

/** Options of grpc-js for a channel. It has a single window size for streams and connections. */
export function channelOptions(limits: Limits): ChannelOptions {
  return {
    'grpc.max_receive_message_length': limits.messageBytesMax,
    'grpc.max_send_message_length': limits.messageBytesMax,
    'grpc-node.flow_control_window': limits.streamWindowBytes,
    // No memory limit: the messages that a client sends count, and above the limit Node.js would
    // reject the responses to them.
    // A call finds a server that was restarted within its deadline (grpc-node 2785).
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 2000,
    // By default a name that has changed its address is looked up only after 30 s.
    'grpc.dns_min_time_between_resolutions_ms': 1000,
    // Nodes and clients of a cluster connect directly.
    'grpc.enable_http_proxy': 0,
    // Two channels are two connections, so that data does not delay heartbeats.
    'grpc.use_local_subchannel_pool': 1,
    // The caller decides about retries: a retry must not append twice.
    'grpc.enable_retries': 0,
    'grpc.service_config_disable_resolution': 1,
    'grpc.enable_channelz': 0,
  };
}

import { BufferPool } from '@commitlog/runtime';
import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js';
import type { MessageMemory } from './codec.js';

/*
 * gRPC sends five bytes before each message. To add them, grpc-js copies the message to a new
 * buffer. With batches, that makes V8 collect the whole heap several times a second. So the
 * requests of streams are encoded in reused memory, after space for these bytes.
 */

/** A byte that is 0 without compression, and the length as a u32, big-endian. */
const prefixBytes = 5;

const pool = new BufferPool(8 * 1024 * 1024);
/** For each request in {@link requestMemory}, the same memory with the prefix. */
const prefixed: WeakMap<Buffer, Buffer> = new WeakMap();

/** Memory for the requests of all streams. Release a request when its write has ended. */
export const requestMemory: MessageMemory = {
  allocate(length) {
    const whole = pool.allocate(prefixBytes + length);
    whole[0] = 0;
    whole.writeUInt32BE(length, 1);
    const message = whole.subarray(prefixBytes);
    prefixed.set(message, whole);
    return message;
  },
  release(message) {
    const whole = prefixed.get(message);
    if (whole !== undefined) pool.release(whole);
  },
};

/**
 * Members of grpc-js 1.14.7 that this file uses although they are not in its API.
 * request-memory.test.ts fails when they change.
 */
interface Internals {
  readonly internalChannel: {
    /** The only filter is that for compression. */
    readonly filterStackFactory: { readonly factories: readonly [{ createFilter(): CompressionFilter }] };
  };
}

interface CompressionFilter {
  readonly sendCompression: { writeMessage(message: Buffer, isCompressed: boolean): Buffer | Promise<Buffer> };
}

/** Creates a client that sends the requests in {@link requestMemory} without a copy, if it can. */
export function createClient(target: string, credentials: ChannelCredentials, options: ChannelOptions): Client {
  // Retries need copies.
  if (options['grpc.enable_retries'] !== 0) return new Client(target, credentials, options);
  // Even without retries, their buffer would end a write while grpc-js still needs its bytes.
  const client = new Client(target, credentials, { ...options, 'grpc.retry_buffer_size': 0 });
  sendWithoutCopy(client);
  return client;
}

function sendWithoutCopy(client: Client): void {
  const [factory] = (client.getChannel() as unknown as Internals).internalChannel.filterStackFactory.factories;
  const createFilter = factory.createFilter.bind(factory);
  factory.createFilter = () => {
    const filter = createFilter();
    const { sendCompression } = filter;
    const copy = sendCompression.writeMessage.bind(sendCompression);
    sendCompression.writeMessage = (message, isCompressed) =>
      (isCompressed ? undefined : prefixed.get(message)) ?? copy(message, isCompressed);
    return filter;
  };
}

/** Logs of Commitlog, behind the interface that the streams of NATS have too. */
import { numberedValue } from '../inputs.js';
import { type Connection, connectTo, countRecords } from './commitlog.js';

/** Offsets count from 0. */
export interface Streams {
  create(name: string): Promise<unknown>;
  delete(name: string): Promise<unknown>;
  list(): Promise<string[]>;
  count(name: string): Promise<number>;
  /** @returns the offset */
  append(name: string, value: Buffer): Promise<number>;
  /** Appends the value of each number, in one batch. */
  appendBatch(name: string, numbers: readonly number[]): Promise<unknown>;
  /** Appends two records, or none. A batch of NATS has one stream, so the first gets both. */
  appendToBoth(first: string, second: string, value: Buffer): Promise<unknown>;
  /** Connects, appends and closes. @returns the offset */
  appendOnce(name: string, value: Buffer): Promise<number>;
  get(name: string, offset: number): Promise<Uint8Array | undefined>;
  read(name: string, offset: number, limit: number, onValue: OnValue): Promise<void>;
  /** Reads a log that has this number of records, from its start to its end. */
  readAll(name: string, count: number, onValue: OnValue): Promise<void>;
  /** Reads the records after a cursor, and saves it. */
  readAfter(name: string, cursor: string, limit: number, onValue: OnValue): Promise<void>;
  /** Reads from the start, and waits for new records. */
  follow(name: string): Promise<Follower>;
  /** Stops the only node, and starts it again. It may not serve yet. */
  restart(): Promise<void>;
}

export type OnValue = (value: Uint8Array) => void;

export interface Follower {
  next(): Promise<Uint8Array | undefined>;
  close(): Promise<unknown>;
}

export function commitlogStreams({ sdk, client, cluster }: Connection): Streams {
  const each = async (records: AsyncIterable<{ readonly value: Uint8Array }>, onValue: OnValue): Promise<void> => {
    for await (const { value } of records) onValue(value);
  };
  return {
    create: (name) => client.logs.create(name),
    delete: (name) => client.logs.delete(name),
    list: async () => (await Array.fromAsync(client.logs.list())).map(({ name }) => name),
    count: (name) => countRecords(client, name),
    append: async (name, value) => (await client.log(name).append(value)).offset,
    appendBatch: (name, numbers) =>
      client.log(name).appendBatch(numbers.map((number) => ({ value: numberedValue(number) }))),
    appendToBoth: (first, second, value) =>
      client.transaction([first, second].map((log) => ({ log, records: [{ value }] }))),
    async appendOnce(name, value) {
      await using once = await connectTo(sdk, cluster);
      return (await once.log(name).append(value)).offset;
    },
    get: async (name, offset) => (await client.log(name).get(offset)).value,
    read: (name, offset, limit, onValue) => each(client.log(name).read({ from: { offset }, limit }), onValue),
    readAll: (name, _count, onValue) => each(client.log(name).read(), onValue),
    readAfter: (name, cursor, limit, onValue) => each(client.log(name).read({ cursor, limit }), onValue),
    async follow(name) {
      const reading = client.log(name).read({ from: 'start', follow: true });
      const records = reading[Symbol.asyncIterator]();
      return { next: async () => (await records.next()).value?.value, close: () => reading.close() };
    },
    async restart() {
      await cluster.signal(cluster.node('n1'), 'SIGTERM');
      await cluster.start(cluster.node('n1'));
    },
  };
}

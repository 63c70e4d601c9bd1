import { Connection, type ConnectionOptions, NumericMap } from '@platformatic/kafka';
import { fetchV12, listOffsetsV7, metadataV12, produceV9 } from '@platformatic/kafka/apis';
import { onTestFinished } from 'vitest';

interface Numbering {
  readonly id: number;
  readonly sequence: number;
  readonly epoch?: number;
}

/** Single requests to one node, without the retries and routing of a client. */
export async function wireTo(address: string, options: ConnectionOptions = {}) {
  const connection = new Connection('wire', { connectTimeout: 60_000, requestTimeout: 60_000, ...options });
  onTestFinished(() => connection.close());
  const [host, port] = address.split(':');
  await connection.connect(host!, Number(port));
  // The library throws a response that has an error code.
  const answer = <T>(request: Promise<T>): Promise<T> =>
    request.catch((error) => error.response ?? Promise.reject(error));
  return {
    connection,
    metadata: (topics: string[] | null, mayCreate = false) =>
      answer(metadataV12.api.async(connection, topics, mayCreate)),
    async produce(topic: string, partition: number, values: string[], numbering?: Numbering, key?: string) {
      const messages = values.map((value) => ({
        topic,
        partition,
        value: Buffer.from(value),
        ...(key && { key: Buffer.from(key) }),
      }));
      const sequences = new NumericMap().set(`${topic}:${partition}`, numbering?.sequence ?? 0);
      const batch = { producerId: BigInt(numbering?.id ?? -1), producerEpoch: numbering?.epoch ?? 0, sequences };
      const response = await answer(produceV9.api.async(connection, -1, 60_000, messages, batch));
      const { responses } = response as produceV9.ProduceResponse;
      const { errorCode, baseOffset, logStartOffset } = responses[0]!.partitionResponses[0]!;
      return { errorCode, offset: Number(baseOffset), start: Number(logStartOffset) };
    },
    /** @param offsets by partition */
    async fetch(
      topic: string,
      offsets: number[],
      {
        waitMs = 30_000,
        minBytes = 1,
        maxBytes = 2 ** 26,
        epoch = -1 as number | number[],
        rack = '',
        isolation = 1,
      } = {},
    ) {
      const partitions = offsets.map((offset, partition) => ({
        ...{
          partition,
          fetchOffset: BigInt(offset),
          currentLeaderEpoch: Array.isArray(epoch) ? epoch[partition]! : epoch,
          lastFetchedEpoch: -1,
        },
        partitionMaxBytes: 2 ** 20,
      }));
      const topics = [{ topicId: topic, partitions }];
      const { responses } = await answer(
        fetchV12.api.async(connection, waitMs, minBytes, maxBytes, isolation, 0, -1, topics, [], rack),
      );
      return responses[0]!.partitions.map(
        ({ errorCode, highWatermark, lastStableOffset, records, preferredReadReplica }) => ({
          ...{ errorCode, end: Number(highWatermark), stable: Number(lastStableOffset) },
          values: (records ?? []).flatMap((batch) => batch.records.map(({ value }) => `${value}`)),
          ...(preferredReadReplica !== -1 && { preferredReadReplica }),
          ...(epoch !== -1 && { epochs: (records ?? []).map(({ partitionLeaderEpoch }) => partitionLeaderEpoch) }),
        }),
      );
    },
    async offsetAt(name: string, time: number, isolation = 0) {
      const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp: BigInt(time) }];
      const { topics } = await answer(listOffsetsV7.api.async(connection, -1, isolation, [{ name, partitions }]));
      const { errorCode, offset, timestamp } = topics[0]!.partitions[0]!;
      return { errorCode, offset: Number(offset), ...(timestamp >= 0n && { time: Number(timestamp) }) };
    },
  };
}

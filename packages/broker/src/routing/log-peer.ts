import { adminV1, decodeBlocking, logsV1, logV1, type ServiceClient } from '@commitlog/api';
import { requestsV1 } from '@commitlog/api/peer';
import type { ForwardedCall } from '@commitlog/cluster';
import type { CompactionStatus, ReadFrom, TrimOptions } from '@commitlog/replicated-log';
import { bufferOf } from '@commitlog/runtime';
import type { RestoredBatches } from '../calls/administration-types.js';
import type { ProducerAnswer, ProducerRequest } from '../calls/append-types.js';
import type { Call } from '../calls/call.js';
import type {
  CheckedKeys,
  Compacting,
  CompactOptions,
  FoundStrayKeys,
  KeyLookup,
  LogBounds,
  LogInfo,
  LogLocation,
  ReadOptions,
  Slices,
  StrayKeySearch,
  TimedOffset,
  TimeSearchOptions,
  WantedTime,
} from '../calls/read-types.js';

/** One call to the broker of another node, by the RPCs of clients. */
export class LogPeer {
  /** Call this when the call has ended. */
  readonly release: () => void;
  readonly #channel: ForwardedCall['channel'];
  readonly #settings: ForwardedCall['settings'];
  #isReading = false;

  constructor({ channel, settings, release }: ForwardedCall) {
    this.#channel = channel;
    this.#settings = settings;
    this.release = () => release(this.#isReading);
  }

  listSchedules(request: logsV1.ListSchedulesRequest): Promise<logsV1.ListSchedulesResponse> {
    return this.#channel.client(logsV1.LogsDefinition).listSchedules(request, this.#settings);
  }

  /** @returns the offset of the record */
  async appendValue(log: string, value: Uint8Array): Promise<number> {
    const record = { value, offset: 0n, term: 0n, type: 0 };
    return Number((await this.#log.produce({ log, record }, this.#settings)).offset);
  }

  async openProducer(
    log: string,
    { name, group, groupEpoch, attempt, isTemporary }: ProducerRequest,
  ): Promise<ProducerAnswer> {
    const request = { log, name, group, attempt, isTemporary, groupEpoch: toBigInt(groupEpoch) };
    const answer = await this.#log.openProducer(request, this.#settings);
    const { producerId, epoch, lastOffset, partitions, logId, growth, hash = '' } = answer;
    return {
      producerId: Number(producerId),
      producerEpoch: epoch,
      ...(partitions !== undefined && {
        partitioning: { count: partitions, hash, ...(growth && { earlierCounts: growth.earlierCounts }) },
        logId,
      }),
      ...(lastOffset !== undefined && { lastOffset: Number(lastOffset) }),
    };
  }

  /** Reads the records that a log stores itself. */
  async *read({ log, logId }: Call, options: ReadOptions): Slices {
    const { from, follow = false, linearizable, maxBytes = 0, decompresses, hasForksOnly, stallTimeoutMs } = options;
    const request = {
      ...{ log, logId, from: encodedFrom(from), follow, responseBytesMax: maxBytes, stallTimeoutMs },
      consistency: linearizable ? logV1.Consistency.LINEARIZABLE : logV1.Consistency.UNSPECIFIED,
      acceptsLz4: !decompresses,
      forkSource: hasForksOnly,
      acceptsGaps: options.acceptsGaps,
      acceptsBlanks: true,
      withStubs: options.withStubs,
      ...uncommittedFields(options.uncommitted),
      lineage: typeof from === 'object' && 'offset' in from ? from.lineage : undefined,
    };
    this.#isReading = true;
    for await (const response of this.#log.read(request, this.#settings)) {
      yield {
        bytes: bufferOf(response.batches),
        nextOffset: Number(response.nextOffset),
        endOffset: Number(response.endOffset),
        ...(response.logEndOffset !== undefined && { logEndOffset: Number(response.logEndOffset) }),
        ...(response.blockedBy && { blockedBy: decodeBlocking(response.blockedBy) }),
        ...(response.hasTransactions && { hasTransactions: true }),
        trimmedOffset: response.trimmedOffset === undefined ? undefined : Number(response.trimmedOffset),
        lineage: response.lineage,
        isClosed: response.isClosed,
        logId: response.logId,
        compaction: response.compaction && numbersOf(response.compaction),
      };
    }
    this.#isReading = false;
  }

  bounds({ log, logId }: Call): Promise<LogBounds> {
    return this.#channel.client(requestsV1.RequestServiceDefinition).getBounds({ log, logId }, this.#settings);
  }

  async findTime(
    { log, logId }: Call,
    time: WantedTime,
    { uncommitted }: TimeSearchOptions,
  ): Promise<TimedOffset | undefined> {
    const request = { log, logId, time: time === 'highest' ? undefined : time, ...uncommittedFields(uncommitted) };
    return (await this.#channel.client(requestsV1.RequestServiceDefinition).findTime(request, this.#settings)).found;
  }

  async leaderOf(log: string, termMin: number | undefined): Promise<LogLocation> {
    const { servers, term } = await this.#log.getServers({ log, minLeaderTerm: toBigInt(termMin) }, this.#settings);
    const leader = servers.find(({ isLeader }) => isLeader)?.id;
    return { nodes: servers.map(({ id }) => id), leader, term: Number(term) };
  }

  async info(log: string): Promise<LogInfo> {
    const info = await this.#admin.getLogInfo({ log }, this.#settings);
    const { logId, segments, producers, firstAppendTimeMs, lastAppendTimeMs } = info;
    return {
      ...{ logId, segments, producers, bytes: Number(info.bytes) },
      ...(info.isCompacted && { isCompacted: true }),
      ...(info.blockedBy && { blockedBy: decodeBlocking(info.blockedBy) }),
      startOffset: Number(info.startOffset),
      endOffset: Number(info.endOffset),
      firstIndex: Number(info.startIndex),
      commitIndex: Number(info.commitIndex),
      lastIndex: Number(info.lastIndex),
      ...(firstAppendTimeMs !== undefined && { firstAppendTimeMs: Number(firstAppendTimeMs) }),
      ...(lastAppendTimeMs !== undefined && { lastAppendTimeMs: Number(lastAppendTimeMs) }),
      ...(info.archivedBytes !== undefined && {
        archive: {
          bytes: Number(info.archivedBytes),
          endOffset: Number(info.localStartOffset),
          backlogBytes: Number(info.archiveBacklogBytes),
          ...(info.archiveProblem !== undefined && { problem: info.archiveProblem }),
        },
      }),
    };
  }

  /** @returns offset of the first record that is left */
  async trim({ log, logId }: Call, before: number, { isExact }: TrimOptions): Promise<number> {
    const request = { log, logId, beforeOffset: BigInt(before), isExact };
    return Number((await this.#admin.trimLog(request, this.#settings)).startOffset);
  }

  async compact({ log, logId }: Call, { since, onlyStatus }: CompactOptions): Promise<Compacting> {
    const request = { log, logId, since: toBigInt(since), onlyStatus };
    const answer = await this.#channel.client(logsV1.LogsDefinition).compactLog(request, this.#settings);
    const blocked = answer.blockedBy && { blockedBy: decodeBlocking(answer.blockedBy) };
    const run = { logId: answer.logId, since: Number(answer.since), isDone: answer.isDone };
    return { ...decodedStatus(answer.status), ...run, ...blocked };
  }

  /** @returns the offset after the last restored record; `undefined` if the log is complete */
  async restoreRecords(records: RestoredBatches): Promise<number | undefined> {
    const request = { ...records, fromOffset: BigInt(records.fromOffset) };
    const answer = await this.#channel.client(logsV1.LogsDefinition).restoreRecords(request, this.#settings);
    return answer.isComplete ? undefined : Number(answer.nextOffset);
  }

  async findStrayKeys(log: string, { keys, fromOffset }: StrayKeySearch): Promise<FoundStrayKeys> {
    const request = { log, keys: [...keys], fromOffset: BigInt(fromOffset) };
    const answer = await this.#channel.client(logsV1.LogsDefinition).findStrayKeys(request, this.#settings);
    return { ...answer, nextOffset: answer.nextOffset === undefined ? undefined : Number(answer.nextOffset) };
  }

  checkKeys({ log, logId }: Call, fromOffset: number): Promise<CheckedKeys> {
    const request = { log, logId, fromOffset };
    return this.#channel.client(requestsV1.RequestServiceDefinition).checkKeys(request, this.#settings);
  }

  async fenceJson({ log, logId }: Call): Promise<void> {
    await this.#channel.client(requestsV1.RequestServiceDefinition).fenceJson({ log, logId }, this.#settings);
  }

  /** @returns a batch with only the newest record of the key */
  async findKey(name: string, { key, bytesMax, notBeforeMs }: KeyLookup): Promise<Buffer | undefined> {
    const request = { name, key, maxBytes: toBigInt(bytesMax), notBeforeMs: toBigInt(notBeforeMs) };
    const { found } = await this.#channel.client(logsV1.LogsDefinition).findKey(request, this.#settings);
    return found && bufferOf(found.batch);
  }

  get #log(): ServiceClient<typeof logV1.LogDefinition> {
    return this.#channel.client(logV1.LogDefinition);
  }

  get #admin(): ServiceClient<typeof adminV1.AdminServiceDefinition> {
    return this.#channel.client(adminV1.AdminServiceDefinition);
  }
}

function toBigInt(value: number | undefined): bigint | undefined {
  return value === undefined ? undefined : BigInt(value);
}

/** Converts a message whose fields are all 64-bit integers. */
function numbersOf<Field extends string>(message: Record<Field, bigint>): Record<Field, number> {
  const entries = Object.entries(message).map(([field, value]) => [field, Number(value)]);
  return Object.fromEntries(entries) as Record<Field, number>;
}

function decodedStatus({ last, running, problem }: logsV1.CompactionStatus = {}): CompactionStatus {
  return {
    ...(last !== undefined && { last: numbersOf(last) }),
    ...(running !== undefined && {
      running: {
        phase: running.phase as NonNullable<CompactionStatus['running']>['phase'],
        doneBytes: Number(running.doneBytes),
        totalBytes: Number(running.totalBytes),
      },
    }),
    ...(problem !== undefined && { problem }),
  };
}

function encodedFrom(from: ReadFrom): logV1.ReadRequest['from'] {
  if (typeof from === 'string') return { $case: from, value: true };
  if ('time' in from) return { $case: 'timeMs', value: BigInt(from.time) };
  if ('last' in from) return { $case: 'last', value: BigInt(from.last) };
  return { $case: 'offset', value: BigInt(from.offset) };
}

/** A node that does not know the second field hides all transactions, which is the safe side. */
function uncommittedFields(wanted: ReadOptions['uncommitted']) {
  return wanted === 'kafka' ? { uncommittedOfKafka: true } : { uncommitted: wanted };
}

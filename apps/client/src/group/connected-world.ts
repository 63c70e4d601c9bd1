import { ApiError, type groupsV1 } from '@commitlog/api/client';
import type { RecordInput, RecordView } from '@commitlog/record';
import { type Clock, isJson, type Random } from '@commitlog/runtime';
import type { ClientScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { isPassing, toCommitlogError } from '../failures.js';
import { findLog } from '../logs/log-lookup.js';
import { findPartitioned } from '../logs/partitions-client.js';
import { StrayDeletions } from '../logs/stray-deletions.js';
import { wantedOf } from '../read/log-reading.js';
import { BatchStream, type BatchStreamInit } from '../read/stream.js';
import { type Transactor, transactorOf } from '../transaction/transactor.js';
import { afterUnblocked, SyncStream } from './membership/sync-stream.js';
import { nameLost } from './results/output-finder.js';
import type { BatchSource, GroupProducer, GroupWorld, OutputLogs, ProducerOwner } from './world.js';

/** The world of a client's consumers: its scope. */
export class ConnectedWorld implements GroupWorld {
  readonly clock: Clock;
  readonly random: Random;
  readonly host: string;
  readonly #scope: ClientScope;
  #syncStream: SyncStream | undefined;
  #onNotice: (() => void) | undefined;

  constructor(scope: ClientScope) {
    const { clock, random, host } = scope.components;
    this.clock = clock;
    this.random = random;
    this.host = host;
    this.#scope = scope;
  }

  async sync(request: groupsV1.SyncRequest, timeoutMs: number): Promise<groupsV1.SyncResponse> {
    const { groups, cluster } = this.#scope.connections;
    let stream: SyncStream | undefined;
    try {
      stream = this.#syncStreamFor(request);
      if (stream !== undefined) return await this.#answerOf(stream, request, timeoutMs);
      const endMs = this.clock.monotonicMs() + timeoutMs;
      const response = await groups.sync(request, { timeoutMs });
      cluster.coordinatorId = response.coordinator;
      const isAccepted = response.members.some(({ error }) => error === undefined);
      return (isAccepted ? await this.#repeatOnStream(request, endMs) : undefined) ?? response;
    } catch (error) {
      // The next call goes to any server, which passes it on.
      cluster.coordinatorId = undefined;
      if (stream !== undefined && isElsewhere(error)) return await this.sync(request, timeoutMs);
      return rethrow(error instanceof ApiError && error.code === 'DEADLINE_EXCEEDED' ? unanswered(timeoutMs) : error);
    }
  }

  onNotice(listener: () => void): void {
    this.#onNotice = listener;
  }

  /** An open stream would keep the process alive. */
  rest(): void {
    this.#syncStream?.close();
    this.#syncStream = undefined;
  }

  async appendDeadLetters(request: groupsV1.AppendDeadLettersRequest): Promise<groupsV1.AppendDeadLettersResponse> {
    // Without the offset, a repetition is stored again, and a crowded server closes framed
    // connections in the middle of a call.
    const route = request.offset === undefined ? { framedTo: '' } : {};
    return await this.#scope.groups.appendDeadLetters(request, route).catch(rethrow);
  }

  async findDeadLetters(request: groupsV1.FindDeadLettersRequest): Promise<groupsV1.FindDeadLettersResponse> {
    const { groups, init } = this.#scope;
    return await groups.findDeadLetters(request, { timeoutMs: init.deadlineMs }).catch(rethrow);
  }

  async readDeadLetters(request: groupsV1.ReadDeadLettersRequest): Promise<groupsV1.ReadDeadLettersResponse> {
    const { groups, init } = this.#scope;
    return await groups.readDeadLetters(request, { timeoutMs: init.deadlineMs }).catch(rethrow);
  }

  read(log: string, { logId, offset, signal }: Parameters<GroupWorld['read']>[1]): BatchSource {
    return this.#read(log, { logId, signal, from: { offset }, follow: true, limit: Number.POSITIVE_INFINITY });
  }

  async append(log: string, record: RecordInput): Promise<void> {
    if ((await findLog(this.#scope, log))?.compaction !== undefined) {
      const message = `deadLetterLog: "${log}" is compacted, so a dead letter would replace others with its key. Use another log`;
      throw new CommitlogError('INVALID_ARGUMENT', message);
    }
    await this.#scope.of(log).appends.append(record);
  }

  async openProducer(log: string, { group, epoch, inputId }: ProducerOwner, logId?: string): Promise<GroupProducer> {
    const how = { mode: 'stream', isNamed: true, settleMs: 0, owner: { group, epoch } } as const;
    const { sender, release } = this.#scope.of(log).openSender(inputId, how);
    const close = (): void => {
      sender.abandon(new CommitlogError('CLOSED', 'the producer of the group was closed'));
      release();
    };
    try {
      await sender.open();
      // A log that gets the name after this check does not know the producer.
      if (logId !== undefined && logId !== (sender.identity?.logId ?? (await this.#idOf(log)))) throw nameLost(logId);
    } catch (error) {
      close();
      throw error;
    }
    return {
      id: sender.identity?.producerId ?? 0,
      lastOffset: sender.identity?.lastOffset,
      append: async (records) => (await sender.appendBatch(records)).offset,
      close,
    };
  }

  get transactor(): Transactor {
    return transactorOf(this.#scope);
  }

  async findOutput(name: string, id?: string): Promise<OutputLogs> {
    const found = await findPartitioned(this.#scope, name);
    if (found === undefined) return { logs: [{ log: name, logId: id }] };
    if (id !== undefined && id !== found.partitioned?.id) throw nameLost(id);
    // By id, because a new log with this name may divide keys in another way.
    const logs = found.logs.map((each) => ({ log: each.log, logId: each.id }));
    const { hash, earlierCounts } = found.partitioning;
    const { compaction, contentType = '' } = found.logs[0]!;
    const rules = { needsKey: compaction !== undefined, needsJson: isJson(contentType) };
    // A log that has grown cannot become compacted.
    if (earlierCounts !== undefined) return { hash, rules, earlierCounts, logs };
    const strays = new StrayDeletions(name, found, this.#scope);
    const findStray = async (key: Uint8Array, home: number): Promise<readonly number[]> => {
      const { found: partitions, warning } = await strays.find(key, home);
      if (warning !== undefined) this.#scope.components.warn?.(warning);
      return partitions;
    };
    return { hash, rules, logs, findStray };
  }

  async get(log: string, offset: number, id?: string): Promise<Pick<RecordView, 'headers'>> {
    const { signal } = new AbortController();
    const logId = id ?? (await this.#idOf(log));
    // Of a replaced result, compaction keeps the header in a stub.
    const how = { logId, signal, from: { offset }, follow: false, limit: 1, withStubs: true };
    // No result is aborted, but the transaction of another writer may hold one back.
    for await (const batch of this.#read(log, { ...how, uncommitted: true })) {
      for (const view of wantedOf(batch)) if (view.offset === offset) return view;
    }
    throw new CommitlogError('OFFSET_OUT_OF_RANGE', `there is no record at offset ${offset} of ${log}`, { offset });
  }

  /** Without the id, a server with an outdated catalog would read an earlier log. */
  async #idOf(name: string): Promise<string | undefined> {
    return (await findLog(this.#scope, name))?.id;
  }

  /**
   * Opens the stream before handlers start. They may block the process at once, and only the
   * stream tells the coordinator that it is still alive. Notices need the stream, too.
   *
   * @returns `undefined` if the coordinator cannot be reached directly
   */
  async #repeatOnStream(request: groupsV1.SyncRequest, endMs: number): Promise<groupsV1.SyncResponse | undefined> {
    try {
      const stream = this.#syncStreamFor(request);
      return stream && (await this.#answerOf(stream, request, Math.max(0, endMs - this.clock.monotonicMs())));
    } catch {
      this.#scope.connections.cluster.coordinatorId = undefined;
      return undefined;
    }
  }

  /**
   * The stream for the calls of members, once the coordinator is known. Ends the stream when all
   * members leave, and their handlers have ended.
   */
  #syncStreamFor({ members }: groupsV1.SyncRequest): SyncStream | undefined {
    const { groups, cluster } = this.#scope.connections;
    const isLast = members.every(({ isLeaving, held }) => isLeaving && held.every(({ isReleased }) => isReleased));
    if (cluster.coordinator === undefined || isLast) {
      this.rest();
      return undefined;
    }
    if (this.#syncStream === undefined || this.#syncStream.isOver) {
      this.#syncStream = new SyncStream(groups.syncStream(), () => this.#onNotice?.());
    }
    // With very many members, several calls are made at the same time.
    return this.#syncStream.isBusy ? undefined : this.#syncStream;
  }

  async #answerOf(
    stream: SyncStream,
    request: groupsV1.SyncRequest,
    timeoutMs: number,
  ): Promise<groupsV1.SyncResponse> {
    let isLate = false;
    const timer = afterUnblocked(this.clock, timeoutMs, () => {
      isLate = true;
      stream.close();
    });
    try {
      return await stream.sync(request);
    } catch (error) {
      throw isLate ? unanswered(timeoutMs) : error;
    } finally {
      timer.cancel();
    }
  }

  #read(
    log: string,
    how: Pick<BatchStreamInit, 'logId' | 'signal' | 'from' | 'follow' | 'limit' | 'withStubs' | 'uncommitted'>,
  ): BatchStream {
    const { readComponents, init } = this.#scope.of(log);
    return new BatchStream(
      { ...how, log, isLinearizable: false, confirmsEnd: false, deadlineMs: init.deadlineMs },
      readComponents,
    );
  }
}

/** Whether a stream has reached a server that does not coordinate the groups. */
function isElsewhere(error: unknown): boolean {
  return error instanceof ApiError && (error.code === 'NOT_LEADER' || error.code === 'NO_LEADER');
}

function unanswered(timeoutMs: number): ApiError {
  const message = `the coordinator of the consumer groups did not answer within ${timeoutMs} ms, so the consumer tries again. If this repeats, check the network, and the load of the servers and of this process`;
  return new ApiError('DEADLINE_EXCEEDED', message);
}

function rethrow(error: unknown): never {
  if (!(error instanceof ApiError)) throw error;
  throw toCommitlogError(error, { retryable: isPassing(error) });
}

import { setMaxListeners } from 'node:events';
import { ApiError, type groupsV1, lettersNameOf, type Principal, requireOffset } from '@commitlog/api';
import type { Broker, Caller, Session } from '@commitlog/broker';
import { toApiError, withCatalog } from '@commitlog/broker';
import type { Catalog } from '@commitlog/catalog';
import { keys, ownCopy } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import {
  admitBatch,
  batchBytesMaxLargest,
  batches,
  deadLetterHeaders,
  isDeadLetterOf,
  type RecordView,
  records,
  replayGroupOf,
} from '@commitlog/record';
import { bufferOf, TaskLimit, untilAborted, withTimeout } from '@commitlog/runtime';
import type { GroupCoordinator } from '../coordinator.js';
import { type Owner, ownedCursor } from '../members/ownership.js';
import { lettersIdOf } from '../members/replay-members.js';
import { invalid, requireGroupName } from '../requests.js';
import {
  decodeCursor,
  decodeLatest,
  groupKeys,
  latestOf,
  lettersAhead,
  parseGroupKey,
} from '../state/group-records.js';
import { isWithin, type LetterRange, supersededIn } from '../state/superseded-letters.js';
import { type CountedLog, LetterCounts } from './letter-counts.js';
import { readLetters } from './letter-pages.js';
import { LetterWriter, type NewLetter } from './letter-writer.js';
import { findRepeated } from './repeated-letters.js';
import { Replay, type ReplayComponents } from './replay.js';

export interface DeadLettersComponents extends Pick<ReplayComponents, 'store' | 'clock' | 'random'> {
  readonly coordinator: GroupCoordinator;
  readonly catalog: Pick<Catalog, 'find' | 'findDeadLetters' | 'openDeadLetters'>;
  readonly broker: Pick<Broker, 'session'>;
  /** This node. */
  readonly principal: Principal;
}

/** The dead letters that a group has from a log, and has not processed in a replay. */
export interface PendingLetters {
  readonly group: string;
  /** The name of the source. */
  readonly log: string;
  readonly count: number;
}

/** Letters to count: those of a group in the dead-letter logs of one source, after its cursors. */
interface Counted {
  readonly group: string;
  readonly logs: readonly (CountedLog & { readonly cursor: number; readonly superseded: readonly LetterRange[] })[];
}

/** How long a description or a scrape waits for counts. The next one continues to count. */
const countMsMax = 3000;
/** Number of logs that are counted at the same time. */
const countingMax = 16;
/** Maximum number of counts in the metrics of a node. */
const reportedMax = 1000;
/** Number of writers that stay in memory. The others open their producers again. */
const writersMax = 1000;
/** Maximum number of letters with offsets in one call. */
const callLettersMax = 1000;

/** Writes, counts and replays dead letters. Errors are those of the service `log.v1.Groups`. */
export class DeadLetters {
  readonly #with: DeadLettersComponents;
  readonly #counts: LetterCounts = new LetterCounts();
  /** By group and log, oldest first. */
  readonly #writers: Map<string, LetterWriter> = new Map();

  constructor(components: DeadLettersComponents) {
    this.#with = components;
  }

  /** Appends records that the owner of a log could not process. It needs no `produce`. */
  async append(
    request: groupsV1.AppendDeadLettersRequest,
    caller: Caller,
  ): Promise<groupsV1.AppendDeadLettersResponse> {
    const batch = bufferOf(request.batch);
    if (request.offset !== undefined) {
      const offsets = requireOffsets([request.offset, ...request.furtherOffsets]);
      const writer = await this.#writerOf(request, caller);
      const letters = withOffsets(requireOwnLetters(request.group, batch), offsets);
      const found = await this.#inSession(caller, (session) => writer.append(request, letters, session));
      const [baseOffset, ...furtherOffsets] = found.map((offset) => BigInt(offset ?? 0));
      return { log: writer.log.name, baseOffset: baseOffset!, furtherOffsets };
    }
    const { id: logId, name: log } = await this.#openLog(request, caller);
    requireOwnLetters(request.group, batch);
    const { baseOffset } = await this.#inSession(caller, (session) => session.append({ log, logId }, batch));
    return { log, baseOffset: BigInt(baseOffset), furtherOffsets: [] };
  }

  /** Names the letters of records that an owner must skip, and of those that it repeats. */
  async find(request: groupsV1.FindDeadLettersRequest, caller: Caller): Promise<groupsV1.FindDeadLettersResponse> {
    const { coordinator } = this.#with;
    const source = await coordinator.requireOwnedLog(request, caller.principal);
    coordinator.parts.access.requireOnLog(caller.principal, 'consume', source.name);
    // A member of `<group>.replay` reads the letters directly. The mark is only for a replay.
    if (source.isForDeadLetters) return { records: [] };
    const isMarked = lettersAhead(await ownedCursor(request, coordinator.parts.rounds)) !== undefined;
    const writer = isMarked ? await this.#writerOf(request, caller) : undefined;
    const letters = (await this.#inSession(caller, async (session) => await writer?.find(request, session))) ?? [];
    const records = letters.map(({ offset, checksum, letterOffset }) => ({
      ...{ offset: BigInt(offset), checksum },
      ...{ letterOffset: BigInt(letterOffset), othersBefore: 0n },
    }));
    return { records, repeated: await this.#findRepeated(request, caller) };
  }

  /** Reads for the owner of a replay. It needs `consume` only for the source. */
  async read(request: groupsV1.ReadDeadLettersRequest, caller: Caller): Promise<groupsV1.ReadDeadLettersResponse> {
    const { coordinator } = this.#with;
    const { access, index, rounds } = coordinator.parts;
    const first = requireOffset(request.offset);
    const source = await coordinator.requireOwnedLog(request, caller.principal);
    access.requireOnLog(caller.principal, 'consume', source.name);
    const letters = index.get(lettersIdOf(request.logId) ?? '');
    if (letters === undefined) {
      throw invalid('log_id', `expected the id of a replay, got that of the log "${source.name}"`);
    }
    const stored = rounds.current(request.group)?.cursors.get(source.id);
    const end = stored?.replayEnds?.[letters.id] ?? 0;
    const { bytes, next, isTrimmed } = await this.#inSession(caller, (session) =>
      readLetters(session, letters, { first, end }),
    );
    return {
      batches: batchesOf(request.group, bytes, supersededIn(letters, stored?.superseded)),
      nextOffset: BigInt(next),
      endOffset: BigInt(Math.max(end, next)),
      ...(isTrimmed && { isTrimmed }),
    };
  }

  replay(request: groupsV1.ReplayDeadLettersRequest, caller: Caller): Promise<groupsV1.ReplayDeadLettersResponse> {
    const components = { ...this.#with, ...this.#with.coordinator.parts, counts: this.#counts };
    return this.#inSession(caller, (session) => new Replay(caller, { ...components, session }).run(request));
  }

  /** Describes a group together with its dead letters. */
  async describe(request: groupsV1.DescribeGroupRequest, caller: Caller): Promise<groupsV1.DescribeGroupResponse> {
    const { group, omitsLag } = request;
    const { coordinator, store, clock } = this.#with;
    const described = await coordinator.administration.describe(request, caller.principal, caller.deadlineMs);
    await coordinator.parts.index.loaded();
    const letters = described.logs.map(({ logId }) => coordinator.parts.index.deadLettersOf(logId));
    const wanted = await Promise.all(
      (omitsLag ? [] : described.logs).map(({ logId }, at) => countedOf({ group, logId }, letters[at]!, store)),
    );
    const counts = await this.#count(wanted, Math.min(countMsMax, (caller.deadlineMs - clock.wallMs()) / 2));
    const logs = described.logs.map((log, at) => {
      const count = counts[at];
      const deadLetters = count === undefined ? count : BigInt(count);
      return { ...log, deadLetterLog: letters[at]![0]?.name, deadLetters };
    });
    return { ...described, logs };
  }

  /**
   * The counts for the metrics of a node, the largest first. It need not be the coordinator.
   *
   * @param ledLog the log with this id, if this node leads it. `isUnlinked`: its record in the
   * catalog names no dead-letter log
   */
  async pending(
    ledLog: (id: string) => { readonly name: string; readonly isUnlinked?: boolean } | undefined,
  ): Promise<readonly PendingLetters[]> {
    const { store, catalog } = this.#with;
    const wanted: (Counted & { readonly log: string })[] = [];
    const bySource = new Map<string, readonly CountedLog[]>();
    for await (const { entries } of pagesOf({ prefix: groupKeys.prefix, ...ownCopy }, this.#with)) {
      for (const key of entries.map((entry) => parseGroupKey(entry.key))) {
        const source = key.kind === 'cursor' ? ledLog(key.log) : undefined;
        if (key.kind !== 'cursor' || source === undefined) continue;
        // This saves decoding most logs. Those stored by earlier releases link letters by name.
        if (source.isUnlinked && (await store.get(keys.name(lettersNameOf(source.name)), ownCopy)) === undefined)
          continue;
        const logs = bySource.get(key.log) ?? (await catalog.findDeadLetters(key.log));
        bySource.set(key.log, logs);
        if (logs.length === 0) continue;
        wanted.push({ ...(await countedOf({ group: key.group, logId: key.log }, logs, store)), log: source.name });
      }
    }
    const counts = await this.#count(wanted, countMsMax);
    return wanted
      .flatMap(({ group, log }, at) => (counts[at] === undefined ? [] : [{ group, log, count: counts[at] }]))
      .sort((one, other) => other.count - one.count)
      .slice(0, reportedMax);
  }

  async #findRepeated(
    request: groupsV1.FindDeadLettersRequest,
    caller: Caller,
  ): Promise<groupsV1.RepeatedLetters | undefined> {
    const { coordinator, store, clock } = this.#with;
    const letters = coordinator.parts.index.deadLettersOf(request.logId).slice(0, 1);
    if (request.repeatedFrom === undefined || letters.length === 0) return undefined;
    const repeatedFrom = requireOffset(request.repeatedFrom);
    const untilMs = (clock.wallMs() + caller.deadlineMs) / 2;
    const isLate = (): boolean => clock.wallMs() > untilMs;
    const { cursor, superseded, ...log } = (await countedOf(request, letters, store)).logs[0]!;
    const first = Math.max(cursor, requireOffset(request.firstLetterOffset ?? 0n));
    return await this.#inSession(caller, async (session) => {
      const { endOffset: end } = await session.bounds({ log: log.name, logId: log.id });
      const search = { group: request.group, log, first, end, superseded, repeatedFrom, isLate };
      return await findRepeated(search, session);
    });
  }

  /** The dead-letter log for the owner of its source. It is created if needed. */
  async #openLog(owner: Owner, { principal }: Caller): Promise<CountedLog> {
    const { coordinator, catalog } = this.#with;
    const source = await coordinator.requireOwnedLog(owner, principal);
    if (source.isForDeadLetters) {
      const message = `"${source.name}" is a dead-letter log itself, and has no other one: set deadLetterLog in the consumer`;
      throw new ApiError('FAILED_PRECONDITION', message, { metadata: { log: source.name } });
    }
    return await withCatalog(() => catalog.openDeadLetters(source.id), source.name);
  }

  async #writerOf(owner: Owner, caller: Caller): Promise<LetterWriter> {
    const { access, index, rounds } = this.#with.coordinator.parts;
    access.requireOnGroup(caller.principal, ['join'], requireGroupName(owner.group));
    const key = `${owner.group} ${owner.logId}`;
    let writer = this.#writers.get(key);
    if (writer !== undefined && isSameLog(writer.log, index.get(writer.log.id))) return writer;
    const log = await this.#openLog(owner, caller);
    writer = this.#writers.get(key);
    if (writer === undefined || !isSameLog(writer.log, log)) writer = new LetterWriter(log, rounds, this.#with.clock);
    this.#writers.set(key, writer);
    if (this.#writers.size > writersMax) this.#writers.delete(this.#writers.keys().next().value!);
    return writer;
  }

  /** @returns no count for logs that do not answer in time */
  async #count(wanted: readonly Counted[], timeMs: number): Promise<readonly (number | undefined)[]> {
    const { clock, principal } = this.#with;
    const limit = new TaskLimit(countingMax);
    const sumOf = async ({ group, logs }: Counted, session: Session, signal: AbortSignal): Promise<number> => {
      signal.throwIfAborted();
      let sum = 0;
      for (const log of logs) {
        const { startOffset, endOffset: end } = await session.bounds({ log: log.name, logId: log.id });
        const pending = { first: Math.max(startOffset, log.cursor), end, superseded: log.superseded };
        sum += await this.#counts.count(group, log, pending, session);
      }
      return sum;
    };
    const inTime = async (counted: Counted, signal: AbortSignal): Promise<number | undefined> => {
      if (counted.logs.length === 0) return 0;
      const caller = { principal, signal, deadlineMs: clock.wallMs() + timeMs };
      const count = (): Promise<number> => this.#inSession(caller, (session) => sumOf(counted, session, signal));
      try {
        return await limit.run(() => untilAborted(count(), signal));
      } catch (error) {
        if (error instanceof ApiError || signal.aborted) return undefined;
        throw error;
      }
    };
    return await withTimeout({ timeoutMs: Math.max(timeMs, 0) }, clock, (signal) => {
      setMaxListeners(0, signal);
      return Promise.all(wanted.map((counted) => inTime(counted, signal)));
    });
  }

  /** The permissions were checked before. The session creates no log, and its errors name none. */
  async #inSession<Result>(
    { principal, signal, deadlineMs }: Pick<Caller, 'principal' | 'signal' | 'deadlineMs'>,
    use: (session: Session) => Promise<Result>,
  ): Promise<Result> {
    const mayUse: Caller['mayUse'] = (_name, _actions, isRequired = false) => isRequired;
    // The call may have come through another node, which says nothing about its way to the log.
    const caller = { principal, signal, deadlineMs, mayUse, timesForwarded: 0 };
    const session = this.#with.broker.session(caller);
    return await use(session).finally(() => session.close());
  }
}

function isSameLog({ id, name, recovery }: CountedLog, other: CountedLog | undefined): boolean {
  return id === other?.id && name === other.name && recovery === other.recovery;
}

/**
 * The records of a batch. None may name another group, which would skip the record of that letter.
 *
 * @throws ApiError `INVALID_BATCH`, `INVALID_REQUEST`
 */
function requireOwnLetters(group: string, batch: Buffer): readonly RecordView[] {
  try {
    admitBatch(batch, { batchBytesMax: batchBytesMaxLargest });
  } catch (error) {
    throw toApiError(error);
  }
  const letters = [...records(batch)];
  if (letters.every(({ headers }) => isDeadLetterOf(group, headers))) return letters;
  const message = `expected "${group}" in the header ${deadLetterHeaders.group}, got another name: write only the letters of the member's own group`;
  throw invalid('batch', message);
}

/** @throws ApiError `INVALID_REQUEST` */
function requireOffsets(offsets: readonly bigint[]): readonly number[] {
  if (offsets.length > callLettersMax) {
    throw invalid(
      'further_offsets',
      `expected at most ${callLettersMax} letters, got ${offsets.length}: use several calls`,
    );
  }
  if (new Set(offsets).size < offsets.length) {
    throw invalid('further_offsets', 'expected different offsets, got one twice: send one letter for each record');
  }
  return offsets.map((offset) => requireOffset(offset));
}

/** @throws ApiError `INVALID_REQUEST` */
function withOffsets(letters: readonly RecordView[], offsets: readonly number[]): readonly NewLetter[] {
  if (letters.length === offsets.length) return letters.map((record, at) => ({ offset: offsets[at]!, record }));
  throw invalid('batch', `expected one record for each of ${offsets.length} offsets, got ${letters.length}`);
}

/** Reads the cursors of a group and of `<group>.replay` from this node's copy of the store. */
async function countedOf(
  { group, logId }: Pick<Owner, 'group' | 'logId'>,
  logs: readonly CountedLog[],
  store: SystemStore,
): Promise<Counted> {
  const replay = replayGroupOf(group);
  const ofSource = logs.length === 0 ? undefined : await store.get(groupKeys.cursor(group, logId), ownCopy);
  const withCursor = async (letters: CountedLog): Promise<Counted['logs'][number]> => {
    const log = { ...letters, superseded: supersededIn(letters, ofSource && decodeCursor(ofSource).superseded) };
    const stored = await store.get(groupKeys.cursor(replay, log.id), ownCopy);
    if (stored === undefined) return { ...log, cursor: 0 };
    const latest = await store.get(groupKeys.latest(replay), ownCopy);
    return { ...log, cursor: latestOf(decodeCursor(stored), latest && decodeLatest(latest).get(log.id)).cursor };
  };
  return { group, logs: await Promise.all(logs.map(withCursor)) };
}

/** The batches with letters of a group. The errors of other groups are not for its members. */
function batchesOf(group: string, bytes: Buffer, superseded: readonly LetterRange[]): Buffer {
  const isOwn = (batch: Buffer): boolean =>
    [...records(batch)].some(({ offset, headers }) => isDeadLetterOf(group, headers) && !isWithin(superseded, offset));
  return Buffer.concat([...batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })].filter(isOwn));
}

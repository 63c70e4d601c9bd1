import { ApiError, defaultLog, type logsV1, requireLogName, scheduleTargetOf } from '@commitlog/api';
import { type Features, type inspectionV1, upgradeAdvice } from '@commitlog/api/peer';
import { subjectOf } from '@commitlog/auth/server';
import { type Broker, type Caller, namesIn, type Permissions, withCatalog } from '@commitlog/broker';
import {
  type Catalog,
  type CatalogLog,
  type CopiedCatalog,
  catalogIn,
  logsMax,
  type PartitionedLog,
  partitionedNameOf,
  prefixes,
} from '@commitlog/catalog';
import type { CopiedGroups } from '@commitlog/groups';
import type { StoreCopy } from '@commitlog/kv';
import { type Clock, type Random, sleep, TaskLimit, untilAborted, visitInTurns, withTimeout } from '@commitlog/runtime';
import { CutEnds } from './cut-ends.js';
import { askEach, type CutNode } from './cut-nodes.js';

export interface CutsComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly catalog: Pick<Catalog, 'find'>;
  readonly copyStore: (signal: AbortSignal) => Promise<StoreCopy>;
  readonly groupsIn: (copy: StoreCopy, catalog: CopiedCatalog) => Promise<CopiedGroups>;
  /** This node, and the others that may answer. */
  readonly nodes: () => readonly CutNode[];
  readonly features: Features;
  readonly clock: Clock;
  readonly random: Random;
}

/** What one caller may see of the cluster at one instant. */
export interface Cut {
  readonly id: string;
  readonly logs: readonly { readonly log: CatalogLog; readonly end: logsV1.CutEnd | undefined }[];
  readonly partitioned: readonly PartitionedLog[];
  readonly hasHiddenLogs: boolean;
  readonly groups: CopiedGroups;
  /** Whether each log that the caller may read has an end. */
  readonly isWhole: boolean;
}

interface Request {
  readonly id: string;
  /** Empty: all logs. */
  readonly name: string;
  readonly caller: Caller;
  readonly permissions: Permissions;
}

/** The wait before each further attempt. Together, they outlast an election. */
const againMs = [250, 500, 1000, 2000] as const;
/** No attempt begins after this time, so that the caller still gets an answer. */
const attemptsMsMax = 30_000;
/** A caller that reads more slowly holds up the next call of its subject for too long. */
const sendMsMax = 60_000;
/** The longest pause of the first attempt, and of any. */
const holdMs = { first: 1000, max: 4000 } as const;
/** After a pause, this node waits this many times as long before it begins another one. */
const restFactor = 9;
/** Size of the names that a cut concerns, unless it has all logs. 50,000 usual ones fit. */
const nameBytesMax = 4 * 2 ** 20;
/** Number of logs that get their ends without a pause. */
const logsPerTurn = 250;
/** No log has a longer id. */
const idLengthMax = 64;

/**
 * Takes cuts for backups (docs/internals/backup-cut.md). All nodes pause their appends and read the
 * ends of their logs, this node copies the store, and all nodes read the ends again (`hold.ts`).
 */
export class Cuts {
  readonly #with: CutsComponents;
  readonly #turns: TaskLimit = new TaskLimit(1);
  /** The last call of each subject that has one. It never rejects. */
  readonly #lastCalls: Map<string, Promise<unknown>> = new Map();
  #restUntilMs = Number.NEGATIVE_INFINITY;

  constructor(components: CutsComponents) {
    this.#with = components;
  }

  /**
   * Takes a cut, and passes it on. A subject's calls run one after the other, so that it can
   * neither fill the memory with copies of the store, nor keep others from their turns.
   */
  async serve(name: string, caller: Caller, send: (cut: Cut) => Promise<void>): Promise<void> {
    const subject = subjectOf(caller.principal);
    const call = (this.#lastCalls.get(subject) ?? Promise.resolve()).then(async () => {
      const cut = await this.#take(name, caller);
      const reason = (): ApiError => new ApiError('DEADLINE_EXCEEDED', `the cut was not read within ${sendMsMax} ms`);
      await withTimeout({ timeoutMs: sendMsMax, reason }, this.#with.clock, (late) => untilAborted(send(cut), late));
    });
    // The caller gets the error.
    const ended = call.catch(() => {});
    this.#lastCalls.set(subject, ended);
    await ended;
    if (this.#lastCalls.get(subject) === ended) this.#lastCalls.delete(subject);
    await call;
  }

  async keep({ cutId, logIds }: inspectionV1.KeepCutRequest): Promise<void> {
    // The nodes keep this list in memory.
    const request = { cutId, logIds: logIds.filter((id) => id.length <= idLengthMax).slice(0, logsMax) };
    await askEach(this.#with.nodes(), (node) => node.keep(request));
  }

  /** @returns the first whole cut, or else the last attempt */
  async #take(name: string, caller: Caller): Promise<Cut> {
    caller.signal.throwIfAborted();
    const { broker, features, clock, random } = this.#with;
    if (name !== '') requireLogName(name);
    if (!features.has('backupCuts')) {
      const message = `the cluster takes cuts only when its upgrade is final: ${upgradeAdvice}`;
      throw new ApiError('FAILED_PRECONDITION', message);
    }
    const request = { id: random.bytes(16).toHex(), name, caller, permissions: broker.session(caller).permissions };
    const lastMs = clock.monotonicMs() + attemptsMsMax;
    try {
      for (let attempt = 1; ; attempt += 1) {
        const cut = await withCatalog(() => this.#attempt(attempt, request));
        const isLate = Math.max(clock.monotonicMs(), this.#restUntilMs) > lastMs;
        if (cut.isWhole || attempt > againMs.length || isLate) return cut;
        await sleep(againMs[attempt - 1]!, clock, caller.signal);
      }
    } catch (error) {
      await this.keep({ cutId: request.id, logIds: [] });
      throw error;
    }
  }

  async #attempt(attempt: number, request: Request): Promise<Cut> {
    const { id: cutId, caller } = request;
    const { signal } = caller;
    // This also shows that the store has a leader, before any append has to wait for one.
    const concerned = await this.#concerned(await this.#with.copyStore(signal), request);
    const { copy, released } = await this.#turns.run(async () => {
      await sleep(Math.max(this.#restUntilMs - this.#with.clock.monotonicMs(), 0), this.#with.clock, signal);
      signal.throwIfAborted();
      const nodes = concerned.hasAll || concerned.logs.length > 0 ? this.#with.nodes() : [];
      const subject = subjectOf(caller.principal);
      const ready = await askEach(nodes, (node) => node.begin({ cutId, subject, ...concerned }));
      return await this.#copyInPause([...ready.keys()], { cutId, attempt }, signal);
    });
    return await this.#cutOf(copy, new CutEnds([...(await released).values()].flat()), request);
  }

  async #copyInPause(
    nodes: readonly CutNode[],
    { cutId, attempt }: inspectionV1.ReleaseAppendsRequest,
    signal: AbortSignal,
  ): Promise<{ readonly copy: StoreCopy; readonly released: ReturnType<typeof releaseOf> }> {
    const { copyStore, clock } = this.#with;
    const beganMs = clock.monotonicMs();
    const limitMs = Math.min(attempt * holdMs.first, holdMs.max);
    const held = await askEach(nodes, (node) => node.hold({ cutId, attempt, holdMs: limitMs }));
    try {
      const copy = await copyStore(signal);
      // A node that has not answered may read its first ends after the copy.
      return { copy, released: releaseOf(held.keys(), { cutId, attempt }) };
    } finally {
      const nowMs = clock.monotonicMs();
      this.#restUntilMs = nowMs + restFactor * Math.min(nowMs - beganMs, limitMs);
    }
  }

  /** A caller pauses only the logs that it may read, so that it cannot slow down other tenants. */
  async #concerned(
    copy: StoreCopy,
    { name, permissions }: Request,
  ): Promise<Omit<inspectionV1.BeginCutRequest, 'cutId' | 'subject'>> {
    const logs: string[] = [];
    let [hasAll, bytes] = [name === '', 0];
    const add = (log: string): void => {
      const isWanted = name === '' || log === name || scheduleTargetOf(log) === name || log.startsWith(`${name}/`);
      if (!isWanted || !permissions.may('consume', log)) hasAll = false;
      else if (bytes < nameBytesMax) {
        logs.push(log);
        bytes += log.length;
      }
    };
    add(defaultLog);
    await visitInTurns(copy.from(prefixes.names), this.#with.clock, ({ key }) => add(key.slice(prefixes.names.length)));
    return { hasAll, logs: hasAll ? [] : logs };
  }

  async #cutOf(copy: StoreCopy, ends: CutEnds, { id, name, caller, permissions }: Request): Promise<Cut> {
    const { catalog, groupsIn, clock } = this.#with;
    const copied = await catalogIn(copy, clock);
    const groups = await groupsIn(copy, copied);
    const all: readonly CatalogLog[] = [(await catalog.find(defaultLog))!.log, ...copied.logs];
    const isWanted = (...names: (string | undefined)[]): boolean => name === '' || names.includes(name);
    const wholes = new Map<string | undefined, PartitionedLog>(copied.partitioned.map((log) => [log.id, log]));
    const logs: Cut['logs'][number][] = [];
    let [isWhole, hasHiddenLogs] = [true, false];
    const add = (log: CatalogLog): void => {
      if (!isWanted(log.name, partitionedNameOf(log), scheduleTargetOf(log.name))) return;
      // A schedule has the records of all partitions, so it needs the permissions of them all.
      const guard = wholes.get(log.scheduleOf) ?? { name: scheduleTargetOf(log.name) ?? log.name };
      if (!namesIn(guard).every((each) => permissions.may('any', each))) {
        // With a name, this would tell whether that log exists.
        hasHiddenLogs = name === '';
        return;
      }
      const mayRead = permissions.may('consume', guard) && groups.mayConsume(caller.principal, log);
      // A restore could not finish a change that has reached only some partitions.
      const isSettled = log.partition === undefined || !copied.unfinished.has(log.partition.of);
      const end = mayRead && isSettled ? ends.of(log, groups) : undefined;
      if (mayRead && end === undefined) isWhole = false;
      logs.push({ log, end });
    };
    await visitInTurns(all, clock, add, logsPerTurn);
    const partitioned = copied.partitioned.filter((log) => isWanted(log.name) && permissions.may('any', log));
    return { id, logs, partitioned, hasHiddenLogs, groups, isWhole };
  }
}

function releaseOf(
  nodes: Iterable<CutNode>,
  request: inspectionV1.ReleaseAppendsRequest,
): Promise<ReadonlyMap<CutNode, readonly inspectionV1.ReleaseAppendsResponse[]>> {
  return askEach(nodes, (node) => node.release(request));
}

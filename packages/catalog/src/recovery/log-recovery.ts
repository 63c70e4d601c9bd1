import { ApiError, defaultLog, type replicasV1 } from '@commitlog/api';
import type { SystemStore } from '@commitlog/cluster';
import { type NodeLiveness, newId } from '@commitlog/cluster';
import type { Operation, Transaction } from '@commitlog/kv';
import { type Clock, type Logger, type Random, sleep } from '@commitlog/runtime';
import { notFound } from '../records/catalog-error.js';
import {
  encodeLog,
  findStored,
  isPlaced,
  keys,
  memberOf,
  putReplica,
  readEntry,
  type StoredEntry,
} from '../records/catalog-records.js';
import type { CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import { findPartitioned, partitionsText } from '../records/partitioned-records.js';
import { transact } from '../records/transact.js';
import { logsInGroup } from '../replicas/group-logs.js';
import { type Inspector, isRefusal } from './inspection.js';
import { type Candidate, chooseSurvivor, type Finding, fencedAmong } from './survivor-choice.js';

export interface LogRecoveryComponents {
  readonly store: SystemStore;
  readonly inspectorOf: (node: string) => Inspector;
  /** The cursors of consumer groups that are after these end offsets, by the ids of the logs. */
  readonly cursorsAhead: (
    ends: ReadonlyMap<string, number>,
  ) => Promise<readonly { readonly log: string; readonly group: string }[]>;
  /** Aborts the open transactions of the logs with these ids. @returns their transactional ids */
  readonly abortTransactions: (logIds: readonly string[]) => Promise<readonly string[]>;
  readonly liveness: Pick<NodeLiveness, 'mayAnswer'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Stops waiting. A recovery that is in the catalog goes on. */
  readonly signal: AbortSignal;
}

/** The replicas of a stopped Raft group. */
interface Survey {
  readonly survivor: Candidate;
  readonly others: readonly Finding[];
  /** Changes with the group, the survivor and its entries. */
  readonly planId: string;
}

const askAgainMs = 100;
/** Maximum number of old replicas that a log remembers. */
const fencedMax = 16;

/**
 * Decides from which replica a log without a quorum continues, and writes that to the catalog. The
 * survivor's node does the rest (`continuation.ts`).
 */
export class LogRecovery {
  readonly #name: string;
  readonly #with: LogRecoveryComponents;

  constructor(name: string, components: LogRecoveryComponents) {
    this.#name = name;
    this.#with = components;
  }

  /**
   * Describes the recovery. Changes nothing.
   *
   * @throws ApiError `FAILED_PRECONDITION`, `UNAVAILABLE`; errors of the catalog
   */
  async plan(): Promise<replicasV1.PlanRecoveryResponse> {
    const owner = await this.#owner();
    const { survivor, others, planId } = await this.#survey(owner);
    const { logs, forks } = await logsInGroup(owner.log, this.#with);
    const ends = new Map(survivor.member.ends.map((end) => [end.logId, end]));
    const cursors = await this.#with.cursorsAhead(new Map(logs.map(({ id }) => [id, ends.get(id)?.endOffset ?? 0])));
    const described = logs.map(({ id, name, state }): replicasV1.RecoveredLog => {
      const { endOffset = 0, appendTimeMs = 0 } = ends.get(id) ?? {};
      const isAhead = ({ stream }: CatalogLog): boolean =>
        stream?.fork?.source === id && stream.fork.offset > endOffset;
      return {
        log: name,
        endOffset: BigInt(endOffset),
        appendTimeMs: BigInt(appendTimeMs),
        isDeleted: state === 'deleted',
        groupsAhead: cursors.filter(({ log }) => log === id).map(({ group }) => group),
        forksAhead: forks.filter(isAhead).map((fork) => fork.name),
      };
    });
    described.sort((one, other) => (one.log < other.log ? -1 : 1));
    return { planId, survivor: survivor.replica.node, fenced: fencedAmong(others), logs: described };
  }

  /**
   * Carries out a plan, and waits until the log has a leader. Can be repeated.
   *
   * @throws ApiError `ABORTED` if the plan is out of date; as {@link plan} does
   */
  async carryOut(planId: string): Promise<void> {
    const { store, clock, logger, signal } = this.#with;
    const decide = async () => {
      const owner = await this.#owner();
      if (owner.log.recovery === planId) return { result: undefined };
      // A person may have taken hours to confirm.
      const survey = await this.#survey(owner);
      if (survey.planId !== planId) {
        const message = `the replicas of "${this.#name}" have changed since the plan was made, so nothing was done: run the command again`;
        throw new ApiError('ABORTED', message);
      }
      await this.#abortTransactions(owner.log);
      return { result: survey, transaction: await this.#fencing(owner, survey) };
    };
    const decided = await transact(store, decide, { signal });
    if (decided !== undefined) {
      const fields = { log: this.#name, survivor: decided.survivor.replica.node, fenced: fencedAmong(decided.others) };
      logger.warn(fields, 'an administrator recovers a log from one replica');
    }
    while (!(await this.#hasLeader())) {
      signal.throwIfAborted();
      await sleep(askAgainMs, clock);
    }
  }

  /** They could commit before the survivor, which may be slow or down, has rewound the logs. */
  async #abortTransactions(owner: CatalogLog): Promise<void> {
    const { abortTransactions, logger } = this.#with;
    const { logs } = await logsInGroup(owner, this.#with);
    const transactions = await abortTransactions(logs.map(({ id }) => id));
    if (transactions.length === 0) return;
    logger.warn({ log: this.#name, transactions }, 'aborted the open transactions of a log before its recovery');
  }

  /** The catalog's entry for the log's Raft group: that of its carrier, or its own. */
  async #owner(): Promise<StoredEntry> {
    const { store } = this.#with;
    if (this.#name === defaultLog) {
      const message = `"${defaultLog}" holds the members of the cluster: if it has lost its quorum, use \`commitlog restore SOURCE DIR --node-id ID\``;
      throw new ApiError('FAILED_PRECONDITION', message);
    }
    const found = await findStored(store, this.#name, { isCurrent: true });
    if (found === undefined) {
      const all = await findPartitioned(store, this.#name, { isCurrent: false });
      if (all === undefined) throw notFound(`"${this.#name}"`);
      const message = `${partitionsText(all.log)}: recover each one that \`commitlog cluster status\` reports as stopped`;
      throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log: this.#name, partitions: all.log.count } });
    }
    if (!isPlaced(found.log)) {
      throw new ApiError('FAILED_PRECONDITION', `the log "${this.#name}" has no records yet, so it needs no recovery`);
    }
    const { carrier } = found.log;
    return carrier === undefined ? found : (await readEntry(store, carrier, { isCurrent: false }))!;
  }

  async #survey({ log, replicas: stored }: StoredEntry): Promise<Survey> {
    const replicas = stored.map(({ replica }) => replica);
    const chosen = replicas.find(({ id, state }) => id === log.survivor && state !== 'lost');
    if (chosen !== undefined) {
      const message = `the log "${this.#name}" is being recovered already. Node "${chosen.node}" completes that by itself: start it, or see its log for the cause of the delay`;
      throw new ApiError('FAILED_PRECONDITION', message);
    }
    const created = replicas.filter(({ state, disk }) => state !== 'left' && disk !== undefined);
    const findings = await Promise.all(created.map((replica) => this.#ask(replica)));
    const survivor = chooseSurvivor(this.#name, findings);
    const { replicaId, lastTerm, lastIndex } = survivor.member;
    const planId = [log.group, replicaId, lastTerm, lastIndex].join('.');
    return { survivor, others: findings.filter((finding) => finding !== survivor), planId };
  }

  async #ask(replica: CatalogReplica): Promise<Finding> {
    const { inspectorOf, liveness, signal } = this.#with;
    const { node, log: logId } = replica;
    const lost = { replica, reason: 'the data of the replica is lost', isUnreachable: false };
    try {
      // Also for a lost replica: its disk may have returned a moment ago.
      const member = await inspectorOf(node).getMember({ logId });
      return member.replicaId === replica.id ? { replica, member } : lost;
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof ApiError)) throw error;
      if (replica.state === 'lost') return lost;
      if (isRefusal(error)) return { replica, reason: error.message, isUnreachable: false };
      if (!liveness.mayAnswer(node)) return { replica, reason: 'the node is down', isUnreachable: true };
      // A busy node must not lose its replica.
      const message = `node "${node}" is alive, but did not describe its replica of "${this.#name}" (${error.message}): try again, or stop that node`;
      throw new ApiError('UNAVAILABLE', message, { cause: error });
    }
  }

  /**
   * Gives the log a new Raft group with only the survivor. The catalog forgets the other replicas,
   * so their nodes close them and keep their files. Only empty ones are deleted.
   */
  async #fencing(owner: StoredEntry, { survivor, others, planId }: Survey): Promise<Transaction> {
    const { random } = this.#with;
    const { isJoining: _, ...kept } = survivor.replica;
    const isEmpty = ({ id, disk }: CatalogReplica): boolean =>
      disk === undefined || others.some(({ member }) => member?.replicaId === id && member.lastIndex === 0);
    const withNewGroup = (log: CatalogLog, founders: readonly CatalogReplica[]): Operation[] => {
      const value = encodeLog({ ...log, group: newId(random), founders: founders.map(memberOf) });
      return [{ kind: 'put', key: keys.log(log.id), value }, ...founders.map(putReplica)];
    };
    const givenUp = fencedAmong(others).map(({ replicaId }) => replicaId);
    const fenced = [...(owner.log.fenced ?? []), ...givenUp].slice(-fencedMax);
    const operations = withNewGroup({ ...owner.log, fenced, recovery: planId, survivor: kept.id }, []);
    // The survivor may have missed that a log was frozen, and append to it. So a move begins again.
    const moving = await this.#movingOutOf(owner.log);
    for (const { log } of moving) {
      operations.push(...withNewGroup(log, [{ log: log.id, id: newId(random), node: kept.node, state: 'wanted' }]));
    }
    const entries = [owner, ...moving];
    const replicas = entries.flatMap((entry) => entry.replicas);
    for (const { replica } of replicas) {
      if (replica.id === kept.id) operations.push(putReplica({ ...kept, state: 'wanted' }));
      else if (isEmpty(replica)) operations.push(putReplica({ ...replica, state: 'left' }));
      else if (replica.state !== 'left') operations.push({ kind: 'delete', key: keys.replica(replica) });
    }
    const conditions = [
      ...entries.map(({ log, revision }) => ({ key: keys.log(log.id), modRevision: revision })),
      ...replicas.map(({ replica, revision }) => ({ key: keys.replica(replica), modRevision: revision })),
    ];
    return { if: conditions, do: operations };
  }

  async #movingOutOf(owner: CatalogLog): Promise<readonly StoredEntry[]> {
    if (!owner.isCarrier) return [];
    const moving: StoredEntry[] = [];
    for (const { id, founders } of (await logsInGroup(owner, this.#with)).logs) {
      const entry = founders && (await readEntry(this.#with.store, id, { isCurrent: false }));
      if (entry?.log.carrier === owner.id) moving.push(entry);
    }
    return moving;
  }

  async #hasLeader(): Promise<boolean> {
    const { log, replicas } = await this.#owner();
    if (log.survivor !== undefined) return false;
    for (const { replica } of replicas) {
      if (replica.isJoining || replica.state === 'left') continue;
      const asked = this.#with.inspectorOf(replica.node).getMember({ logId: log.id });
      // The survivor may still be opening.
      if ((await asked.catch(() => undefined))?.hasLeader) return true;
    }
    return false;
  }
}

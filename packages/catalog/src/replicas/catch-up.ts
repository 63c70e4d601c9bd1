import { type Alarm, type CompleteMark, decodeClusterState, type Group, nextOdd } from '@commitlog/cluster';
import { isJoint, membersOf, nodeOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import { type Clock, type Logger, sleep, untilAborted } from '@commitlog/runtime';
import type { AwaitedGroup, AwaitedGroups } from './awaited-groups.js';

export interface CatchUpComponents {
  readonly log: Pick<ReplicatedLog, 'confirm' | 'member' | 'metadata'>;
  /** The group `system`, once this node has opened it. */
  readonly system: () => Group | undefined;
  /** Waits until this node's copy of the catalog is current. */
  readonly confirmCatalog: (signal: AbortSignal) => Promise<void>;
  readonly awaited: Pick<AwaitedGroups, 'find'>;
  readonly mark: Pick<CompleteMark, 'isSet' | 'set'>;
  /** Whether a node has been down for longer than the grace period. */
  readonly isGone: (node: string) => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Shortest pause between two checks. Each awaited group adds to it, because it is read again. */
const pause = { msMin: 100, msPerGroup: 2, msWhenDone: 1000 };
/** A group is left out after this time without a quorum. A restart of another node is shorter. */
const withoutQuorumMs = 60_000;
const reportEveryMs = 30_000;
const namesMax = 5;
const catalog = { id: 'system', name: 'the catalog', state: 'active' } as const;

/**
 * Decides when another node may stop or lose its disk: this one has caught up once since its start,
 * and the replicas that it has lost are replaced. Later delays do not matter: taking a slow node
 * out of service would only add load to the others. Repairs never wait for this.
 */
export class CatchUp {
  readonly #with: CatchUpComponents;
  readonly #stopped = new AbortController();
  #awaited: readonly AwaitedGroup[] = [];
  /** Since when each awaited group has had no quorum, by the id of its log. */
  #withoutQuorumSinceMs: ReadonlyMap<string, number> = new Map();
  #reportedMs = 0;
  #isDone = false;

  constructor(components: CatchUpComponents) {
    this.#with = components;
  }

  /** Becomes false again only if a group that was left out has a quorum, and needs this node. */
  get isDone(): boolean {
    return this.#isDone;
  }

  /** Names the groups that were left out although most of their nodes are up. */
  alarms(): readonly Alarm[] {
    const found = this.#awaited.filter(
      (group) => this.#isLeftOut(group) && group.reason === 'leaderless' && group.log.state === 'active',
    );
    if (found.length === 0) return [];
    const message = `It knows no leader of ${namesOf(found)}. Check the connections between the nodes.`;
    return [{ kind: 'no-leader', message }];
  }

  start(): void {
    this.#reportedMs = this.#with.clock.monotonicMs();
    void this.#run();
  }

  stop(): void {
    this.#stopped.abort(new Error('this node stops'));
  }

  async #run(): Promise<void> {
    const { mark, logger, clock } = this.#with;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      try {
        this.#note(await this.#find());
        if (this.#awaited.length === 0) return await mark.set();
      } catch (error) {
        // There is no leader yet, or this node needs more time.
        logger.debug({ error }, 'could not check whether this node has caught up');
        // The disk has no space for the mark.
        if (this.#isDone && this.#awaited.length === 0) return;
      }
      const pauseMs = (this.#isDone ? pause.msWhenDone : pause.msMin) + this.#awaited.length * pause.msPerGroup;
      await sleep(pauseMs, clock, signal);
    }
  }

  /** Looks at the groups that were awaited so far. Only a look at all groups ends the wait. */
  async #find(): Promise<readonly AwaitedGroup[]> {
    const { signal } = this.#stopped;
    const ids = this.#awaited.map(({ log }) => log.id);
    if (ids.length > 0 && !ids.includes(catalog.id)) {
      const left = await this.#with.awaited.find(signal, ids);
      if (this.#isDone ? left.length > 0 : !left.every((group) => this.#isLeftOut(group))) return left;
    }
    return await this.#findAll(signal);
  }

  async #findAll(signal: AbortSignal): Promise<readonly AwaitedGroup[]> {
    const { log, system, confirmCatalog, awaited, mark } = this.#with;
    await untilAborted(log.confirm(), signal);
    const isComplete = await mark.isSet();
    if (this.#awaitsVote(log, isComplete)) return [{ log: { ...catalog, name: 'default' }, reason: 'copying' }];
    const store = system();
    // Without the catalog, a new disk cannot know what it lacks.
    if (!store?.member.leader) return [{ log: catalog, reason: isComplete ? 'stopped' : 'copying' }];
    await confirmCatalog(signal);
    return this.#awaitsVote(store, isComplete) ? [{ log: catalog, reason: 'copying' }] : await awaited.find(signal);
  }

  /** Whether `default` or `system` still counts a lost disk of this node, or needs its vote. */
  #awaitsVote({ member }: Group, isComplete: boolean): boolean {
    const { log, isGone } = this.#with;
    const { self, commitIndex, configuration: latest } = member.status;
    const { voters, outgoing } = latest.configuration;
    if ([...voters, ...outgoing].some((voter) => voter !== self && nodeOf(voter) === nodeOf(self))) return true;
    if (isComplete) return false;
    if (isJoint(latest.configuration) || latest.index > commitIndex) return true;
    const nodes = new Set([...membersOf(log.member.status.configuration.configuration)].map(nodeOf));
    const usable = [...nodes].filter((node) => !isGone(node) || voters.some((voter) => nodeOf(voter) === node));
    const targetVoters = decodeClusterState(log.metadata)?.targetVoters ?? 1;
    return !voters.includes(self) && nextOdd(voters.length) <= Math.min(targetVoters, usable.length);
  }

  #note(awaited: readonly AwaitedGroup[]): void {
    const { clock, logger } = this.#with;
    const nowMs = clock.monotonicMs();
    const wasDone = this.#isDone;
    this.#awaited = awaited;
    this.#isDone = awaited.every((group) => this.#isLeftOut(group));
    this.#withoutQuorumSinceMs = new Map(
      awaited.filter(lacksQuorum).map(({ log: { id } }) => [id, this.#withoutQuorumSinceMs.get(id) ?? nowMs]),
    );
    if (this.#isDone && !wasDone) {
      if (awaited.length > 0)
        logger.warn({ logs: namesOf(awaited) }, 'this node may be behind in some logs, which have no quorum');
      logger.info({}, 'this node has caught up with the leader');
    }
    if (this.#isDone || nowMs - this.#reportedMs < reportEveryMs) return;
    this.#reportedMs = nowMs;
    logger.info({ logs: namesOf(awaited) }, 'this node is not ready: it waits for the replicas of some logs');
  }

  #isLeftOut(group: AwaitedGroup): boolean {
    const nowMs = this.#with.clock.monotonicMs();
    return lacksQuorum(group) && nowMs - (this.#withoutQuorumSinceMs.get(group.log.id) ?? nowMs) >= withoutQuorumMs;
  }
}

function lacksQuorum({ reason }: AwaitedGroup): boolean {
  return reason === 'stopped' || reason === 'leaderless';
}

function namesOf(groups: readonly AwaitedGroup[]): string {
  const names = groups.slice(0, namesMax).map(({ log }) => log.name);
  return `${names.join(', ')}${groups.length > namesMax ? ` and ${groups.length - namesMax} more` : ''}`;
}

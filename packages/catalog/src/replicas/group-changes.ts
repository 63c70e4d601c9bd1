import { isJoint, membersOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Clock, Logger, Timer } from '@commitlog/runtime';
import type { Nodes } from '../placement/placement.js';
import { memberOf } from '../records/catalog-records.js';
import type { CatalogEntry } from '../records/catalog-types.js';
import type { ReplicaRegister } from '../records/replica-register.js';
import { keptVoter, nextMembers } from './group-members.js';

export interface GroupChangesComponents {
  readonly log: Pick<ReplicatedLog, 'member' | 'confirm'>;
  /** The log in this node's copy of the catalog. */
  readonly entry: () => CatalogEntry;
  /** The log with every change of the catalog that was answered before the call. */
  readonly currentEntry: () => Promise<CatalogEntry | undefined>;
  readonly register: Pick<ReplicaRegister, 'setJoined' | 'setKept' | 'setLeft' | 'setMoved'>;
  /** Called when the catalog has not noted the end of a move. */
  readonly onMoveFailed: (error: unknown) => void;
  /** The nodes of the cluster. */
  readonly nodes: () => Nodes;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Pause between two steps of a change. It grows, because only a short log is copied at once. */
const pause = { msMin: 20, msMax: 200, factor: 1.3 };

/**
 * Carries out the changes of a log's replicas, on the leader of the log's group: they learn the
 * log, vote and leave. Raft's configuration decides who counts, never the catalog. A group whose
 * members are as wanted costs nothing.
 */
export class GroupChanges {
  readonly #with: GroupChangesComponents;
  #timer: Timer | undefined;
  #pauseMs = pause.msMin;
  #isChecking = false;
  #isStopped = false;

  constructor(components: GroupChangesComponents) {
    this.#with = components;
  }

  /** Call this when the catalog's entry or the group's leader has changed. */
  check(): void {
    if (this.#isStopped || this.#isChecking || this.#timer !== undefined) return;
    if (!this.#with.log.member.isLeader || this.#isSettled()) {
      this.#pauseMs = pause.msMin;
      return;
    }
    this.#isChecking = true;
    void this.#step()
      .catch((error: unknown) => {
        const { logger, entry } = this.#with;
        if (!this.#isStopped) logger.debug({ error, log: entry().log.name }, 'could not change the members of a log');
      })
      .finally(() => {
        this.#isChecking = false;
        if (this.#isStopped) return;
        this.#timer = this.#with.clock.after(this.#pauseMs, () => {
          this.#pauseMs = Math.min(Math.round(this.#pauseMs * pause.factor), pause.msMax);
          this.#timer = undefined;
          this.check();
        });
      });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Whether the voters are the wanted replicas, and the catalog knows it. */
  #isSettled(): boolean {
    const { log, replicas } = this.#with.entry();
    const { voters, outgoing, learners } = this.#with.log.member.status.configuration.configuration;
    const wanted = replicas.filter(({ state }) => state === 'wanted');
    return (
      log.carrier === undefined &&
      outgoing.length === 0 &&
      learners.length === 0 &&
      wanted.length === voters.length &&
      wanted.every((replica) => voters.includes(memberOf(replica))) &&
      replicas.every(({ state, isJoining }) => (state === 'wanted' && !isJoining) || state === 'left')
    );
  }

  async #step(): Promise<void> {
    const { log, currentEntry, register, onMoveFailed, nodes, logger } = this.#with;
    // Read the configuration first. If another leader changes it while the catalog is read, this
    // one is deposed, and a change that expects the old configuration is refused.
    const { term, configuration: before } = log.member.status;
    const known = this.#with.entry();
    // Appends wait for the end of a move, and `setMoved` checks the catalog itself.
    const entry = known.log.carrier === undefined ? await currentEntry() : known;
    // Another leader could have made a newer configuration, with a replica that this one lacks.
    await log.confirm();
    const { status, isLeader } = log.member;
    const { configuration, commitIndex, self, members } = status;
    if (entry === undefined || !isLeader || status.term !== term || configuration.index !== before.index) return;
    // This group may be an attempt to move the log that was given up.
    if (entry.log.group !== log.member.id) return;
    if (entry.log.carrier !== undefined) {
      const own = entry.replicas.find((replica) => memberOf(replica) === self);
      return own && (await register.setMoved(own).catch(onMoveFailed));
    }
    if (configuration.index > commitIndex || isJoint(configuration.configuration)) return;
    const present = membersOf(configuration.configuration);
    const { voters } = configuration.configuration;
    for (const replica of entry.replicas) {
      if (replica.isJoining && voters.includes(memberOf(replica))) await register.setJoined(replica);
      if (replica.state === 'wanted' || replica.state === 'left' || present.has(memberOf(replica))) continue;
      await register.setLeft(replica);
    }
    const kept = keptVoter(entry, voters, nodes);
    if (kept !== undefined) return await register.setKept(kept);
    const caughtUp = new Set(members.filter(({ isCaughtUp }) => isCaughtUp).map(({ member }) => member)).add(self);
    const view = { configuration: configuration.configuration, replicas: entry.replicas, caughtUp };
    const next = nextMembers(view);
    // The catalog was read in this term. A later one may have seen newer states.
    if (next === undefined || log.member.status.term !== term || this.#isStopped) return;
    logger.info({ log: entry.log.name, ...next }, 'the members of a log change');
    await log.member.changeMembers(configuration.index, next.voters, next.learners);
  }
}

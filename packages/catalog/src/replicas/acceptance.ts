import type { inspectionV1 } from '@commitlog/api/peer';
import type { AcceptedMark } from '@commitlog/cluster/internal';
import { type Configuration, memberId, nodeOf } from '@commitlog/raft';
import { closedMember, continueAlone, type SurvivorSettings } from '@commitlog/replicated-log';
import { sleep, TaskLimit, untilAborted } from '@commitlog/runtime';
import { prefixes } from '../records/catalog-records.js';
import type { Catalog, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import type { ContinuationComponents } from './continuation.js';
import { endsById } from './group-logs.js';

/** Describes the replica on another node; `undefined` if that does not answer, or refuses. */
export type AskMember = (
  node: string,
  logId: string,
  signal: AbortSignal,
) => Promise<inspectionV1.GetMemberResponse | undefined>;

export interface AcceptanceComponents extends ContinuationComponents {
  readonly mark: Pick<AcceptedMark, 'isSet' | 'clear'>;
  readonly askMember: AskMember;
  readonly catalog: Pick<Catalog, 'entries'>;
  /** Whether gossip sees a node alive, or only suspects it. */
  readonly mayAnswer: (node: string) => boolean;
  readonly settingsOf: (log: CatalogLog, replica: CatalogReplica) => SurvivorSettings;
  readonly signal: AbortSignal;
}

/** A Raft group with a replica on this node. */
interface OwnGroup {
  readonly owner: CatalogLog;
  readonly replica: CatalogReplica;
}

/** What a voter has of the log of its group. */
interface VoterLog {
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** The end offsets of the group's logs, by their ids. A log that is missing here is empty. */
  readonly ends: ReadonlyMap<string, number>;
}

const retryMs = 1000;
/** Each question about a group without a leader takes over a second. */
const groupsAtOnce = 32;
/** Full disks refuse the cursors, and only open replicas can be trimmed. So the wait ends. */
const waitMsMax = 10_000;

/**
 * An operator has accepted this node's data, although its replicas may lack acknowledged records.
 * Where they decide how a log continues, it ends earlier than it did. This treats such logs as a
 * recovery does, for all of them at once, and before the replicas open.
 */
export class Acceptance {
  readonly #disk: string;
  readonly #with: AcceptanceComponents;
  #isHolding: boolean;
  #rewinding: Promise<void> | undefined;

  constructor({ disk }: { readonly disk: string }, components: AcceptanceComponents) {
    this.#disk = disk;
    this.#with = components;
    this.#isHolding = components.mark.isSet;
  }

  /** Whether the replicas must stay closed. */
  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** Resolves when the replicas may open, or the node stops. After a crash, it begins again. */
  async carryOut(): Promise<void> {
    if (!this.#isHolding) return;
    const { mark, rewindCursors, clock, logger, signal } = this.#with;
    const ends = await this.#insistOn(() => this.#shortenedLogs());
    if (ends === undefined) return;
    this.#rewinding = this.#insistOn(async () => {
      if (ends.size > 0) {
        await rewindCursors(ends);
        logger.warn(
          { logs: ends.size },
          'logs may end earlier than they did: their consumer groups continue at the ends',
        );
      }
      await mark.clear();
    });
    const late = new AbortController();
    const timer = clock.after(waitMsMax, () => late.abort());
    // It goes on in the background.
    await untilAborted(this.#rewinding, late.signal).catch(() => {});
    timer.cancel();
    this.#isHolding = signal.aborted;
  }

  /** Call this after the signal is aborted. */
  async stopped(): Promise<void> {
    await this.#rewinding;
  }

  /** @returns the end offsets by the ids of the logs */
  async #shortenedLogs(): Promise<ReadonlyMap<string, number>> {
    const { store, catalog } = this.#with;
    // After a linearizable read, this node's copy of the catalog is current.
    await store.range({ prefix: prefixes.logs, limit: 1 });
    const groups: OwnGroup[] = [];
    const groupOfLog = new Map<string, string>();
    for await (const { log, carrier, replicas } of catalog.entries()) {
      const replica = replicas.find(({ disk, state }) => disk === this.#disk && state !== 'left');
      if (replica === undefined || log.state === 'purged') continue;
      // A recovery completes itself.
      if (carrier === undefined && log.survivor === undefined) groups.push({ owner: log, replica });
      if (!log.isCarrier) groupOfLog.set(log.id, carrier?.id ?? log.id);
    }
    const limit = new TaskLimit(groupsAtOnce);
    const found = await Promise.all(groups.map((group) => limit.run(() => this.#continuation(group))));
    this.#with.signal.throwIfAborted();
    const byGroup = new Map(groups.map(({ owner }, at) => [owner.id, found[at]]));
    const ends = new Map<string, number>();
    for (const [id, group] of groupOfLog) {
      const continued = byGroup.get(group);
      if (continued !== undefined) ends.set(id, continued.ends.get(id) ?? 0);
    }
    return ends;
  }

  /** The least with which a group continues; `undefined` if it does not depend on this replica. */
  async #continuation({ owner, replica }: OwnGroup): Promise<VoterLog | undefined> {
    const { settingsOf, logger, signal } = this.#with;
    const settings = settingsOf(owner, replica);
    const self = memberId(replica.node, replica.id);
    let own: VoterLog | undefined;
    try {
      signal.throwIfAborted();
      const { ends, configuration } = await closedMember(settings, this.#with);
      if (configuration === undefined) return undefined;
      const voters = [...new Set([...configuration.voters, ...configuration.outgoing])];
      if (!voters.includes(self)) return undefined;
      const offsets = Array.from(endsById(owner, ends), ([id, { nextOffset }]) => [id, nextOffset] as const);
      own = { lastTerm: ends.own.term, lastIndex: ends.own.index, ends: new Map(offsets) };
      const others = voters.filter((voter) => voter !== self).map(nodeOf);
      if (others.length > 0) return await this.#leastOfLeader(owner, { own, others, configuration });
      await continueAlone(settings, this.#with);
    } catch (error) {
      // One replica must not hold up all others. When it opens, it reports its own problem.
      if (!signal.aborted)
        logger.error(
          { error, log: owner.name },
          'cannot prepare an accepted replica: check the consumer groups and named producers of its logs',
        );
    }
    return own;
  }

  /**
   * A leader needs the votes of a majority, and has at least the log of each of these voters (Raft
   * paper, §5.4.1). A running node that does not answer may have accepted a still shorter log.
   *
   * @returns `undefined` if the group has a leader without this replica
   */
  async #leastOfLeader(
    { id }: CatalogLog,
    { own, others, configuration }: { own: VoterLog; others: readonly string[]; configuration: Configuration },
  ): Promise<VoterLog | undefined> {
    const { askMember, mayAnswer, signal } = this.#with;
    const answers = await Promise.all(others.map((node) => askMember(node, id, signal)));
    if (answers.some((answer) => answer?.hasLeader)) return undefined;
    const known = [own, ...answers.flatMap((answer) => (answer?.obstacle === '' ? voterLogOf(answer) : []))];
    known.sort((one, other) => one.lastTerm - other.lastTerm || one.lastIndex - other.lastIndex);
    const running = others.filter((node, at) => answers[at] !== undefined || mayAnswer(node));
    const unknown = 1 + running.length - known.length;
    const majority = Math.floor(configuration.voters.length / 2) + 1;
    return known[Math.min(Math.max(majority - unknown, 1), known.length) - 1];
  }

  /** @returns `undefined` if the node stops */
  async #insistOn<T>(work: () => Promise<T>): Promise<T | undefined> {
    const { clock, logger, signal } = this.#with;
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      try {
        return await work();
      } catch (error) {
        // The first attempts usually come before the catalog has a leader.
        if (attempt % 30 === 5 && !signal.aborted) logger.warn({ error }, 'the accepted replicas wait for the catalog');
        await sleep(retryMs, clock, signal);
      }
    }
    return undefined;
  }
}

function voterLogOf({ lastTerm, lastIndex, ends }: inspectionV1.GetMemberResponse): VoterLog {
  return { lastTerm, lastIndex, ends: new Map(ends.map(({ logId, endOffset }) => [logId, endOffset])) };
}

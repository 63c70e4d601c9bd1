import { defaultLog } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import { type NodeLiveness, revisionOf } from '@commitlog/cluster';
import { memberId, nodeOf } from '@commitlog/raft';
import { closedMember, continueAlone, type SurvivorSettings } from '@commitlog/replicated-log';
import { sleep, TaskLimit } from '@commitlog/runtime';
import { ownCopy, readCurrentLog } from '../records/catalog-records.js';
import type { Catalog, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import type { ContinuationComponents } from './continuation.js';
import { endsById, logsInGroups } from './group-logs.js';

type Answer = inspectionV1.GetMemberResponse | undefined;

/** Describes the replica on another node; `undefined` if that does not answer, or refuses. */
export type AskMember = (node: string, logId: string, signal: AbortSignal) => Promise<Answer>;

export interface ShortenedLogsComponents extends Omit<ContinuationComponents, 'rewindCursors'> {
  readonly askMember: AskMember;
  readonly catalog: Pick<Catalog, 'entries'>;
  readonly liveness: Pick<NodeLiveness, 'mayAnswer'>;
  readonly settingsOf: (log: CatalogLog, replica: CatalogReplica) => SurvivorSettings;
  readonly signal: AbortSignal;
}

/** What a voter has of the log of its group. */
interface VoterLog {
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** The end offsets of the group's logs, by their ids. A log that is missing here is empty. */
  readonly ends: ReadonlyMap<string, number>;
}

/** The voters of a group, as its replica on this node knows them. */
interface Voters {
  /** The nodes of all but this one. */
  readonly others: readonly string[];
  readonly majority: number;
}

/** Each question about a group without a leader takes over a second. */
const groupsAtOnce = 32;
/** How often to ask while the other voters can elect a leader by themselves, and the pause. */
const election = { askedMax: 5, pauseMs: 500 };

/** Finds the logs that end earlier than they did if this node's closed replicas take part again. */
export class ShortenedLogs {
  readonly #disk: string;
  readonly #with: ShortenedLogsComponents;
  /** Nodes that have not answered. Just after the start, gossip alone may not know a node yet. */
  readonly #silent = new Set<string>();

  constructor({ disk }: { readonly disk: string }, components: ShortenedLogsComponents) {
    this.#disk = disk;
    this.#with = components;
  }

  /**
   * A replica that is the only voter continues like the survivor of a recovery.
   *
   * @returns the lowest offsets at which the logs may end, by their ids
   * @throws KvError; the signal's reason
   */
  async find(): Promise<ReadonlyMap<string, number>> {
    const { catalog, logger, signal } = this.#with;
    const isCurrent = await this.#catchUp();
    const groups: (readonly [CatalogLog, CatalogReplica])[] = [];
    for await (const { log, carrier, replicas } of catalog.entries()) {
      const replica = replicas.find(({ disk, state }) => disk === this.#disk && state !== 'left');
      // A recovery rewinds its logs itself.
      const isOwner = carrier === undefined && log.carrier === undefined && log.survivor === undefined;
      if (replica !== undefined && isOwner && log.state !== 'purged') groups.push([log, replica]);
    }
    const limit = new TaskLimit(groupsAtOnce);
    const continued = new Map<string, VoterLog>();
    const add = async (owner: CatalogLog, replica: CatalogReplica): Promise<void> => {
      const least = signal.aborted ? undefined : await this.#continuation(owner, replica);
      if (least !== undefined) continued.set(owner.id, least);
    };
    await Promise.all(groups.map(([owner, replica]) => limit.run(() => add(owner, replica))));
    signal.throwIfAborted();
    const { logs, forks } = await logsInGroups(new Set(continued.keys()), this.#with, ownCopy);
    const ends = new Map(logs.map(({ id, carrier }) => [id, continued.get(carrier ?? id)!.ends.get(id) ?? 0]));
    if (!isCurrent) await this.#addUnlisted(continued, ends);
    const ahead = forks.filter(({ stream }) => stream!.fork!.offset > ends.get(stream!.fork!.source)!);
    if (ahead.length > 0) {
      const message = 'forks begin after the new end of their source, so they show its new records: delete them';
      logger.error({ forks: ahead.map(({ name }) => name) }, message);
    }
    return ends;
  }

  /**
   * Waits for this node's copy of the catalog.
   *
   * @returns false if a full disk keeps it behind. Then the leader answers reads of single logs
   */
  async #catchUp(): Promise<boolean> {
    const { store } = this.#with;
    const isCurrent = (): Promise<boolean> =>
      revisionOf(store).then(
        () => true,
        () => false,
      );
    if (await isCurrent()) return true;
    await readCurrentLog(store, defaultLog);
    // The leader may have been found only now, and the copy may still be applying what it has.
    return await isCurrent();
  }

  /** A carrier can take new logs on a disk that is too full for the catalog. */
  async #addUnlisted(continued: ReadonlyMap<string, VoterLog>, ends: Map<string, number>): Promise<void> {
    for (const [owner, least] of continued) {
      for (const [id, end] of least.ends) {
        if (!ends.has(id) && (await readCurrentLog(this.#with.store, id))?.log.carrier === owner) ends.set(id, end);
      }
    }
  }

  /** The least with which a group continues; `undefined` if it does not depend on this replica. */
  async #continuation(owner: CatalogLog, replica: CatalogReplica): Promise<VoterLog | undefined> {
    const { settingsOf, logger, signal } = this.#with;
    const settings = settingsOf(owner, replica);
    const self = memberId(replica.node, replica.id);
    let own: VoterLog | undefined;
    try {
      const { ends, configuration } = await closedMember(settings, this.#with);
      const { voters = [], outgoing = [] } = configuration ?? {};
      const all = [...new Set([...voters, ...outgoing])];
      if (!all.includes(self)) return undefined;
      const offsets = Array.from(endsById(owner, ends), ([id, { nextOffset }]) => [id, nextOffset] as const);
      own = { lastTerm: ends.own.term, lastIndex: ends.own.index, ends: new Map(offsets) };
      const others = all.filter((voter) => voter !== self).map(nodeOf);
      const majority = Math.floor(voters.length / 2) + 1;
      if (others.length > 0) return await this.#leastOfLeader(owner.id, own, { others, majority });
      await continueAlone(settings, this.#with);
    } catch (error) {
      // One replica must not hold up all others. When it opens, it reports its own problem.
      const message = 'cannot prepare an accepted replica: check the consumer groups and named producers of its logs';
      if (!signal.aborted) logger.error({ error, log: owner.name }, message);
    }
    return own;
  }

  /**
   * A leader needs the votes of a majority, and has at least the log of each of these voters (Raft
   * paper, §5.4.1). A running node that does not answer may have accepted a still shorter log.
   *
   * @returns `undefined` if the group has a leader without this replica
   */
  async #leastOfLeader(id: string, own: VoterLog, voters: Voters): Promise<VoterLog | undefined> {
    const answers = await this.#answersOf(id, voters);
    if (answers.some((answer) => answer?.hasLeader)) return undefined;
    const known = [own, ...answers.flatMap((answer) => (answer?.obstacle === '' ? voterLogOf(answer) : []))];
    known.sort((one, other) => one.lastTerm - other.lastTerm || one.lastIndex - other.lastIndex);
    const { liveness } = this.#with;
    const running = voters.others.filter((node, at) => answers[at] !== undefined || liveness.mayAnswer(node));
    const unknown = 1 + running.length - known.length;
    return known[Math.min(Math.max(voters.majority - unknown, 1), known.length) - 1];
  }

  /** If the other voters are about to elect a leader, this waits for it. */
  async #answersOf(id: string, { others, majority }: Voters): Promise<readonly Answer[]> {
    const { clock, signal } = this.#with;
    for (let asked = 1; ; asked += 1) {
      const answers = await Promise.all(others.map((node) => this.#ask(node, id)));
      const given = answers.filter((answer) => answer !== undefined);
      const isElecting = given.length >= majority && !given.some(({ hasLeader }) => hasLeader);
      if (!isElecting || asked === election.askedMax) return answers;
      await sleep(election.pauseMs, clock, signal);
    }
  }

  async #ask(node: string, id: string): Promise<Answer> {
    const { askMember, liveness, signal } = this.#with;
    if (this.#silent.has(node) && !liveness.mayAnswer(node)) return undefined;
    const answer = await askMember(node, id, signal);
    if (answer === undefined) this.#silent.add(node);
    return answer;
  }
}

function voterLogOf({ lastTerm, lastIndex, ends }: inspectionV1.GetMemberResponse): VoterLog {
  return { lastTerm, lastIndex, ends: new Map(ends.map(({ logId, endOffset }) => [logId, endOffset])) };
}

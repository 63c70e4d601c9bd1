import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { type Claim, type Commit, generationOf, logsOf, type Plan, type Roster } from './plan.js';
import type { Outcome } from './servers.js';

interface Sent extends Commit {
  /** That in which the member got the log, or any later one before it lost that; or -1. */
  readonly generation: number;
  readonly sentMs: number;
  /** Infinite unless it was acknowledged, and must have been stored. */
  acknowledgedMs: number;
  /** Also if it must have been ignored. */
  isRefused: boolean;
}

/** New offsets count up from here, and rewinds count down. So an offset names its commit. */
const middleOffset = 1_000_000;
const noRoster: Roster = { phase: 'empty', generation: 0, protocolType: '', protocol: '', leader: '', members: [] };

/** What the store had and what clients were told. Checks the rules that hold at all times. */
export class History {
  /** Number of commits that were acknowledged. */
  acknowledged = 0;
  readonly #world: World<Plan>;
  readonly #sometimes: Sometimes;
  readonly #rosters: { readonly roster: Roster; readonly atMs: number }[] = [{ roster: noRoster, atMs: -1 }];
  /** By log. Each begins without a cursor. */
  readonly #commits: ReadonlyMap<string, Sent[]>;
  /** The member or instance whose commits were accepted, by generation and log. */
  readonly #owners: Map<string, string> = new Map();
  #offsets = 0;
  #takenOverMs = -1;
  /** Until when a member of the SDK has logs. */
  #nativeUntilMs = 0;

  constructor({ world, sometimes }: { readonly world: World<Plan>; readonly sometimes: Sometimes }) {
    this.#world = world;
    this.#sometimes = sometimes;
    const none = { offset: -1, metadata: '', generation: -1, sentMs: -2, acknowledgedMs: -1, isRefused: false };
    this.#commits = new Map(world.plan.logs.map((log) => [log, [{ ...none, log }]]));
  }

  /** As in the store. */
  get roster(): Roster {
    return this.#rosters.at(-1)!.roster;
  }

  /** A coordinator has read the group from the store again. */
  takenOver(): void {
    this.#takenOverMs = this.#world.nowMs;
  }

  stored(roster: Roster): void {
    const world = this.#world;
    const { phase, generation, members } = roster;
    world.trace('roster', { phase, generation, members: members.map(({ id }) => id) });
    if (generation < this.roster.generation) world.violated('generations rise', `${generation} was stored again`);
    if (members.length > 0 && world.nowMs < this.#nativeUntilMs) {
      world.violated('one kind of member', 'a Kafka client has joined while a member of the SDK has logs');
    }
    const busy = members.filter(({ holdings = [] }) => holdings.length > 0);
    if (new Set(busy.map(({ profile }) => profile.protocols.length)).size > 1) {
      this.#sometimes.reached('members of both protocols had logs');
    }
    this.#rosters.push({ roster, atMs: world.nowMs });
  }

  newCommit(log: string, isRewind: boolean): Commit {
    this.#offsets += 1;
    const offset = middleOffset + (isRewind ? -this.#offsets : this.#offsets);
    return { log, offset, metadata: this.#world.plan.hasMetadata && offset % 3 > 0 ? `at ${offset}` : '' };
  }

  /**
   * Notes a commit. Call the result with its outcome.
   *
   * @param since the epochs in which a member with the new protocol got its logs
   */
  committing(
    claim: Claim,
    commits: readonly Commit[],
    since?: ReadonlyMap<string, number>,
  ): (outcome: Outcome<void>) => void {
    const { nowMs: sentMs } = this.#world;
    const unanswered = { sentMs, acknowledgedMs: Number.POSITIVE_INFINITY, isRefused: false };
    const sent: Sent[] = commits.map((commit) => ({
      ...commit,
      ...unanswered,
      generation: since === undefined ? claim.generation : (since.get(commit.log) ?? -1),
    }));
    for (const each of sent) this.#commits.get(each.log)!.push(each);
    return (outcome) => {
      this.#world.trace('commit', { claim, commits, outcome, sentMs });
      if ('answer' in outcome) this.#accepted(claim, sent, this.rostersSince(sentMs));
      else if (outcome.error !== 'unknown') {
        for (const each of sent) each.isRefused = true;
        this.#refused(claim, sent, outcome.error, this.rostersSince(sentMs));
      }
    };
  }

  /** A client has read the committed offsets. */
  fetched(committed: ReadonlyMap<string, Commit>, sentMs: number): void {
    for (const [log, commits] of this.#commits) {
      // A member of the SDK begins a log without a cursor at 0.
      const { offset, metadata } = committed.get(log)?.offset ? committed.get(log)! : { offset: -1, metadata: '' };
      const before = commits.filter(({ acknowledgedMs }) => acknowledgedMs < sentMs);
      const isReplaced = (commit: Sent): boolean =>
        before.some(
          (later) =>
            later.sentMs > commit.acknowledgedMs || (commit.generation >= 0 && later.generation > commit.generation),
        );
      const found = commits.filter((each) => each.offset === offset && each.metadata === metadata && !each.isRefused);
      if (found.every(isReplaced)) {
        const what = `${log} has the offset ${offset} ("${metadata}"), but ${before.at(-1)?.offset} was acknowledged`;
        this.#world.violated('no commit is lost', what);
      }
    }
  }

  /** A member has got its assignment. */
  synced({ memberId, instanceId, generation }: Claim, assignment: string, logs: readonly string[]): void {
    // The same round may have given a static member another id.
    const name = instanceId ?? memberId;
    const isStored = this.#rosters.some(({ roster }, at) => {
      const member = roster.members.find(({ id, profile }) => (profile.instanceId ?? id) === name);
      if (member === undefined) return false;
      // If the coordinator assigns, the process that has fenced it gets an epoch of its own.
      const isReplaced = roster.assignor !== undefined && member.id !== memberId;
      if (isReplaced && isMember(this.#rosters[at - 1]!.roster, memberId, generation)) return true;
      if (generationOf(member, roster) !== generation) return false;
      if (roster.assignor === undefined) return member.share?.assignment === assignment;
      // It may also have changed the protocol. Without holdings, the member keeps all its logs.
      return member.holdings === undefined || `${logsOf(member.holdings)}` === `${logs}`;
    });
    if (!isStored) this.#world.violated('assignments are stored', `${memberId} got "${assignment}" in ${generation}`);
  }

  /** A heartbeat of the new protocol has cost a member its logs. */
  fenced({ memberId, generation }: Claim, sentMs: number): void {
    const isKnown = ({ members }: Roster): boolean =>
      members.some(({ id, epoch, previousEpoch }) => id === memberId && [epoch, previousEpoch].includes(generation));
    if (generation > 0 && this.rostersSince(sentMs).every(isKnown)) {
      this.#world.violated('members keep their place', `"${memberId}" was fenced in the epoch ${generation}`);
    }
  }

  /** A member has applied and reported all that it was told. It will send no further report. */
  reconciled({ memberId, generation }: Claim): void {
    const member = this.roster.members.find(({ id, epoch }) => id === memberId && epoch === generation);
    if (member?.holdings?.some(({ revoked }) => revoked.length > 0)) {
      this.#world.violated('unread logs are free', `the group waits for logs that "${memberId}" does not have`);
    }
  }

  /** Whether the coordinator has given a member an epoch between two that it knows. */
  hasMissed(memberId: string, before: number, after: number): boolean {
    return this.#rosters.some(({ roster }) =>
      roster.members.some(({ id, epoch = before }) => id === memberId && before < epoch && epoch < after),
    );
  }

  /** A member of the SDK has got logs. */
  nativeHas(sentMs: number, leaseMs: number): void {
    this.#sometimes.reached('a member of the SDK had the logs');
    this.#nativeUntilMs = sentMs + leaseMs;
    if (this.rostersSince(sentMs).every(({ members }) => members.length > 0)) {
      this.#world.violated('one kind of member', 'a member of the SDK has got logs while there are Kafka clients');
    }
  }

  nativeLeaves(): void {
    this.#nativeUntilMs = 0;
  }

  /** @param rosters those that the store had during the call */
  #accepted({ memberId, instanceId, generation }: Claim, sent: readonly Sent[], rosters: readonly Roster[]): void {
    const world = this.#world;
    this.acknowledged += 1;
    for (const each of sent) {
      const effect = effectOf(each, { memberId, generation }, rosters);
      if (effect === 'stored' && !this.#isGrantedLater(each, { memberId, generation }))
        each.acknowledgedMs = world.nowMs;
      each.isRefused = effect === 'ignored';
      if (each.isRefused) this.#sometimes.reached('a commit for the log of another member was ignored');
    }
    const mayCommit = (roster: Roster, at: number): boolean => {
      // One round can take a group through several states, and stores only the last.
      const isLast = at === rosters.length - 1;
      if (generation < 0) return roster.members.length === 0 || !isLast;
      return isCommitter(roster, { memberId, generation }, []) || (isMember(roster, memberId, generation) && !isLast);
    };
    if (!rosters.some(mayCommit)) {
      world.violated('only owners commit', `a commit of "${memberId}" in generation ${generation} was accepted`);
    }
    if (generation < 0) {
      this.#sometimes.reached(sent[0]!.offset < 0 ? 'a cursor was deleted' : 'a tool moved a cursor');
      return;
    }
    if (!rosters.some((roster) => isMember(roster, memberId, generation))) {
      this.#sometimes.reached('a commit of the previous epoch was accepted');
    }
    if (rosters.every(({ phase }) => phase === 'joining')) {
      this.#sometimes.reached('a commit was accepted while joins were collected');
    }
    for (const { log } of sent.filter(({ acknowledgedMs }) => Number.isFinite(acknowledgedMs))) {
      const [key, owner] = [`${generation} ${log}`, instanceId ?? memberId];
      const other = this.#owners.get(key) ?? owner;
      if (other !== owner)
        world.violated('one owner', `${other} and ${owner} commit ${log} in generation ${generation}`);
      this.#owners.set(key, owner);
    }
  }

  #refused({ memberId, generation }: Claim, sent: readonly Sent[], code: string, rosters: readonly Roster[]): void {
    if (generation < 0) return;
    if (code === 'UNKNOWN_MEMBER_ID') this.#sometimes.reached('a commit of a former member was refused');
    if (code === 'ILLEGAL_GENERATION') this.#sometimes.reached('a commit of an old generation was refused');
    if (code === 'STALE_MEMBER_EPOCH') this.#sometimes.reached('a commit of an old epoch was refused');
    const isCurrent = rosters.every((roster) => isMember(roster, memberId, generation));
    // A successor does not know what a member had in its previous epoch.
    if (!isCurrent && this.#takenOverMs >= (this.#lastOf({ memberId, generation })?.atMs ?? 0)) return;
    if (rosters.every((roster) => isCommitter(roster, { memberId, generation }, sent)) && code !== 'NOT_COORDINATOR') {
      this.#world.violated('owners can commit', `a commit of "${memberId}" was refused with ${code}`);
    }
  }

  /** Whether a log was not assigned to a member at the end of an epoch that is over. */
  #isGrantedLater({ log }: Commit, { memberId, generation }: Claim): boolean {
    if (isMember(this.roster, memberId, generation)) return false;
    const { holdings } = this.#lastOf({ memberId, generation })?.roster.members.find(({ id }) => id === memberId) ?? {};
    return holdings !== undefined && !logsOf(holdings).includes(log);
  }

  /** The last roster in which a member had an epoch. */
  #lastOf({ memberId, generation }: Claim): { readonly roster: Roster; readonly atMs: number } | undefined {
    return this.#rosters.findLast(({ roster }) => isMember(roster, memberId, generation));
  }

  rostersSince(sentMs: number): readonly Roster[] {
    return this.#rosters.slice(this.#rosters.findLastIndex(({ atMs }) => atMs < sentMs)).map(({ roster }) => roster);
  }
}

function isMember(roster: Roster, memberId: string, claimed: number): boolean {
  return roster.members.some((member) => member.id === memberId && generationOf(member, roster) === claimed);
}

function holderOf({ log }: Commit, { members }: Roster): string | undefined {
  return members.find(({ holdings = [] }) =>
    logsOf(holdings.map(({ partitions, revoked }) => ({ partitions: [...partitions, ...revoked] }))).includes(log),
  )?.id;
}

/** Whether a roster lets a client commit without an error. */
function isCommitter(roster: Roster, { memberId, generation }: Claim, commits: readonly Commit[]): boolean {
  if (isMember(roster, memberId, generation)) return roster.assignor !== undefined || roster.phase !== 'assigning';
  const { previousEpoch } = roster.members.find(({ id }) => id === memberId) ?? {};
  return previousEpoch === generation && commits.every((commit) => holderOf(commit, roster) !== undefined);
}

/** What an acknowledged commit must have done, by the rosters in the store during the call. */
function effectOf(
  commit: Commit,
  { memberId, generation }: Claim,
  rosters: readonly Roster[],
): 'stored' | 'ignored' | 'either' {
  if (generation < 0 || rosters.every(({ assignor }) => assignor === undefined)) return 'stored';
  const [holder, ...later] = rosters.map((roster) => holderOf(commit, roster));
  if (later.some((each) => each !== holder)) return 'either';
  if (holder !== undefined) return holder === memberId ? 'stored' : 'ignored';
  // A classic member without holdings may have any free log.
  const mayHave = ({ members }: Roster): boolean =>
    members.some(({ id, holdings }) => id === memberId && holdings === undefined);
  if (rosters.every(mayHave)) return 'stored';
  return rosters.some(mayHave) ? 'either' : 'ignored';
}

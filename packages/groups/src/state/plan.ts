import { allSlots, laneKindOf } from '@commitlog/api';
import { assign, type Candidate, memberLogsMax } from './assignment.js';
import type { StoredCursor } from './group-records.js';
import type { Member, MemberReport } from './member.js';
import { isSplittable, shareOf, sharesOf, slotsNeeded, slotsOf } from './shares.js';
import { formTeams, type Team } from './teams.js';

export interface PlanComponents {
  readonly members: ReadonlyMap<string, Member>;
  readonly cursors: ReadonlyMap<string, StoredCursor>;
  /** Whether a log is paused, or waits for earlier records of its keys. It may use `wanted`. */
  readonly mustWait: (log: string) => boolean;
}

/** Slots of a log that no member has, and the member that gets them. */
export interface Vacancy {
  readonly log: string;
  readonly to: string;
  readonly slots: number;
}

/** Which member of a group should have which log, or which slots of it. */
export class Plan {
  /** Whether members or cursors have changed in a way that needs an {@link update}. */
  isStale = true;
  /** The logs that members read. */
  wanted: ReadonlySet<string> = new Set();
  /** Those that must wait. They are no work yet, so the plan leaves them out. */
  deferred: readonly string[] = [];
  vacancies: Set<Vacancy> = new Set();
  /** Whether no member keeps an order of records. */
  isUnordered = false;
  /** The progress format of all members, if each of them takes notes. */
  commonFormat: string | undefined;
  /** The ids of the members that must release a log. */
  releasing: ReadonlySet<string> = new Set();
  readonly #with: PlanComponents;
  /** One member for each log. It has the whole log, unless that has a team. */
  #firstMembers: ReadonlyMap<string, string> = new Map();
  /** The logs in which each member lacks slots. */
  #awaited: Map<string, Set<string>> = new Map();
  #teams: ReadonlyMap<string, Team> = new Map();

  constructor(components: PlanComponents) {
    this.#with = components;
  }

  /** Number of logs that wait because all their readers have the maximum. */
  get unassignedCount(): number {
    return this.wanted.size - this.deferred.length - this.#firstMembers.size;
  }

  /** Whether a member is about to get a log, or further slots. */
  isWaiting(id: string): boolean {
    return (this.#awaited.get(id)?.size ?? 0) > 0;
  }

  filled(vacancy: Vacancy): void {
    this.vacancies.delete(vacancy);
    this.#awaited.get(vacancy.to)!.delete(vacancy.log);
  }

  /** Whether a member goes on with its share. To get a larger one, it must release it first. */
  continues(log: string, id: string): boolean {
    const [planned, held] = [this.#slotsFor(log, id), this.#heldBy(log, id)];
    return planned === held || ((held & ~planned) === 0 && (planned & ~held & this.#heldIn(log)) !== 0);
  }

  isVacant({ log, to, slots }: Vacancy): boolean {
    const { logs, report } = this.#with.members.get(to)!;
    return !logs.has(log) && (slotsNeeded(this.#with.cursors.get(log), slots, report!) & this.#heldIn(log)) === 0;
  }

  update(): void {
    const { members, cursors, mustWait } = this.#with;
    const reports = [...members.values()].flatMap((member) =>
      isSilent(member) || member.report!.isLeaving ? [] : member.report!,
    );
    const format = reports[0]?.progressFormat;
    const isUniform = reports.every(({ progressFormat }) => progressFormat === format);
    this.isUnordered = isUniform && laneKindOf(format) === 'record';
    this.commonFormat = isUniform && reports.every(({ takesNotes }) => takesNotes) ? format : undefined;
    this.wanted = new Set(
      [...logsOfAll(reports.map(({ selection }) => selection))].filter(
        (log) => this.#heldIn(log, isSilent) !== allSlots,
      ),
    );
    const deferred = new Set([...this.wanted].filter((log) => cursors.has(log) && mustWait(log)));
    this.deferred = [...deferred];
    // Without all members, logs would move now and back later.
    const canMove = ![...members.values()].some(isSilent);
    const candidates = reports.map(({ id, selection: { logs } }) => ({ id, logs }));
    const firstMembers = assign({
      logs: [...this.wanted].filter((log) => !deferred.has(log)),
      candidates,
      ownerOf: (log) => this.#preferredFor(log),
      canMove,
      logsMax: memberLogsMax,
    });
    const isSharing = this.commonFormat !== undefined && reports.every(({ sharesKeys }) => sharesKeys);
    this.#teams = isSharing ? this.#formTeams(firstMembers, candidates, canMove) : replayTeams(reports);
    this.#firstMembers = firstMembers;
    const planned = [...firstMembers].flatMap(([log, first]) =>
      [...(this.#teams.get(log) ?? [[first, allSlots] as const])].map(([to, slots]) => ({ log, to, slots })),
    );
    const lacking = planned.filter(({ log, to, slots }) => (slots & ~this.#heldBy(log, to)) !== 0);
    this.vacancies = new Set(lacking.filter((each) => this.isVacant(each)));
    this.#awaited = new Map();
    for (const { log, to } of lacking) this.#awaited.set(to, (this.#awaited.get(to) ?? new Set()).add(log));
    const isReleasing = ({ id, logs }: Member): boolean => [...logs].some((log) => !this.continues(log, id));
    this.releasing = new Set([...members.values()].filter(isReleasing).map(({ id }) => id));
    this.isStale = false;
  }

  #formTeams(all: ReadonlyMap<string, string>, candidates: readonly Candidate[], canMove: boolean): Map<string, Team> {
    const { cursors } = this.#with;
    const busy = new Set(all.values());
    const idle = candidates.filter(({ id }) => !busy.has(id));
    const readByIdle = logsOfAll(idle);
    const mayHaveTeam = (log: string): boolean =>
      (cursors.get(log)?.shares !== undefined || readByIdle.has(log)) &&
      isSplittable(cursors.get(log), this.commonFormat);
    return formTeams({
      firstMembers: new Map([...all].filter(([log]) => mayHaveTeam(log))),
      idle,
      slotsOf: (log, id) => this.#slotsFor(log, id) || this.#heldBy(log, id),
      availableIn: (log) => allSlots & ~this.#heldIn(log, isSilent),
      canMove,
    });
  }

  /** A log that moves goes to its planned owner, although others have joined since. */
  #preferredFor(log: string): string | undefined {
    const { members } = this.#with;
    const planned = members.get(this.#firstMembers.get(log) ?? '');
    const team = [...(this.#teams.get(log)?.keys() ?? [])].map((id) => members.get(id));
    const known = [planned, ...this.#holdersOf(log), ...team].filter(
      (member) => member !== undefined && !isSilent(member) && !member.report!.isLeaving,
    );
    // A member stops sharing when it seeks, and then needs all keys.
    return (known.find((member) => !member!.report!.sharesKeys) ?? known[0])?.id;
  }

  #slotsFor(log: string, id: string): number {
    const team = this.#teams.get(log);
    if (team !== undefined) return team.get(id) ?? 0;
    return this.#firstMembers.get(log) === id ? allSlots : 0;
  }

  #heldBy(log: string, id: string): number {
    const { members, cursors } = this.#with;
    const share = shareOf(cursors.get(log), id);
    return share !== undefined && members.get(id)?.logs.has(log) ? slotsOf(share) : 0;
  }

  #heldIn(log: string, isCounted: (member: Member) => boolean = () => true): number {
    return this.#holdersOf(log)
      .filter(isCounted)
      .reduce((slots, { id }) => slots | this.#heldBy(log, id), 0);
  }

  /** The store also names owners that have expired, until others get their slots. */
  #holdersOf(log: string): readonly Member[] {
    const { members, cursors } = this.#with;
    const stored = cursors.get(log);
    const owners = stored === undefined ? [] : sharesOf(stored).flatMap(({ owner }) => members.get(owner) ?? []);
    return owners.filter(({ logs }) => logs.has(log));
  }
}

/** Members with the same patterns have the same set. */
function logsOfAll(readers: readonly Pick<Candidate, 'logs'>[]): ReadonlySet<string> {
  return new Set([...new Set(readers.map(({ logs }) => logs))].flatMap((logs) => [...logs]));
}

function isSilent({ report, isLapsed }: Member): boolean {
  return report === undefined || isLapsed;
}

/** The replay of a shared log is divided as that log is. */
function replayTeams(reports: readonly MemberReport[]): Map<string, Team> {
  const teams = new Map<string, Map<string, number>>();
  for (const { id, selection } of reports) {
    for (const [log, slots] of selection.slots ?? []) teams.set(log, (teams.get(log) ?? new Map()).set(id, slots));
  }
  return teams;
}

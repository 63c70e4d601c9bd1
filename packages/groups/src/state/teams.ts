import { slotsIn } from '@commitlog/api';
import type { Candidate } from './assignment.js';

/** The slots of one log, by the members that should have them. */
export type Team = ReadonlyMap<string, number>;

export interface TeamsInit {
  /** The first member of each log that can be shared. */
  readonly firstMembers: ReadonlyMap<string, string>;
  /** The members that would have no log. */
  readonly idle: readonly Candidate[];
  /** The slots that a member has in a log, or is about to get. */
  readonly slotsOf: (log: string, member: string) => number;
  /** The slots of a log that no silent member has. */
  readonly availableIn: (log: string) => number;
  /** Whether slots may move from one member to another. Otherwise only free ones are given out. */
  readonly canMove: boolean;
}

/** Lets each idle member share the log with the fewest members, and moves few slots. */
export function formTeams({ firstMembers, idle, slotsOf, availableIn, canMove }: TeamsInit): Map<string, Team> {
  const teams = [...firstMembers].map(([log, first]) => ({
    log,
    members: new Set([first]),
    sizeMax: slotsIn(availableIn(log)).length,
  }));
  const withRoomFor = ({ logs }: Candidate): typeof teams =>
    teams.filter(({ log, members, sizeMax }) => logs.has(log) && members.size < sizeMax);
  const placed = idle.map((member) => {
    const team = withRoomFor(member).find(({ log }) => slotsOf(log, member.id) !== 0);
    team?.members.add(member.id);
    return { member, team };
  });
  // New members go first, because they may already even out the teams.
  placed.sort((one, other) => Number(one.team !== undefined) - Number(other.team !== undefined));
  for (const { member, team } of canMove ? placed : []) {
    const [smallest] = withRoomFor(member).sort((one, other) => one.members.size - other.members.size);
    if (smallest === undefined || (team !== undefined && team.members.size - smallest.members.size < 2)) continue;
    team?.members.delete(member.id);
    smallest.members.add(member.id);
  }
  return new Map(
    teams.map(({ log, members }) => [log, divide(availableIn(log), [...members], (id) => slotsOf(log, id), canMove)]),
  );
}

/** Gives each member an equal part of the slots. It keeps as many of its present ones as it can. */
function divide(
  available: number,
  members: readonly string[],
  presentOf: (member: string) => number,
  canMove: boolean,
): Team {
  const count = slotsIn(available).length;
  const parts = members
    .map((id) => ({ id, present: slotsIn(presentOf(id) & available) }))
    .sort((one, other) => other.present.length - one.present.length)
    .map((part, at) => ({ ...part, slots: 0, lacking: Math.ceil((count - at) / members.length) }));
  const free = new Set(slotsIn(available));
  const fill = (part: (typeof parts)[number], slots: Iterable<number>, isLimited: boolean): void => {
    for (const slot of slots) {
      if ((isLimited && part.lacking <= 0) || !free.delete(slot)) continue;
      part.slots |= 1 << slot;
      part.lacking -= 1;
    }
  };
  for (const part of parts) fill(part, part.present, canMove);
  for (const part of parts) fill(part, free, true);
  return new Map(parts.filter(({ slots }) => slots !== 0).map(({ id, slots }) => [id, slots]));
}

import { isDeepStrictEqual } from 'node:util';
import { replayGroupOf } from '@commitlog/record';
import type { LogIndex } from '../logs/log-index.js';
import type { FindGroup, Rounds } from '../rounds/rounds.js';
import type { Group } from '../state/group.js';
import type { HeldReport, MemberReport, Selection } from '../state/member.js';
import type { ProgressRoom } from './progress-room.js';

const suffix = '.replay';

/** The id under which a member has the replay of a dead-letter log. No log has such an id. */
export function replayIdOf(letters: string): string {
  return `${letters}${suffix}`;
}

/** The reverse of {@link replayIdOf}; `undefined` for the id of a log. */
export function lettersIdOf(id: string): string | undefined {
  return id.endsWith(suffix) ? id.slice(0, -suffix.length) : undefined;
}

interface ReplayMembersComponents {
  readonly rounds: Pick<Rounds, 'current'>;
  readonly index: Pick<LogIndex, 'get'>;
  readonly room: ProgressRoom;
}

/**
 * Gives the replay of a log's dead letters to the owners of that log, with the same slots. For that
 * time, they are also members of `<group>.replay`. So a replay has the lease, epoch, cursor and
 * progress of any other log.
 */
export class ReplayMembers {
  readonly #with: ReplayMembersComponents;

  constructor(components: ReplayMembersComponents) {
    this.#with = components;
  }

  /** Whether a request concerns `<group>.replay`, too. */
  isConcerned(name: string, { id, held, takesReplays, keepsReplay }: MemberReport): boolean {
    if (!takesReplays) return false;
    const { rounds } = this.#with;
    if (keepsReplay || held.some(({ log }) => log.endsWith(suffix)) || rounds.current(name)?.hasReplay(id)) return true;
    return rounds.current(replayGroupOf(name))?.reportOf(id) !== undefined;
  }

  /** Splits a request between a group and `<group>.replay`. @returns the latter */
  hear(group: Group, report: MemberReport, find: FindGroup, nowMs: number): Group | undefined {
    const replay = find(replayGroupOf(group.name));
    const held = report.held.flatMap((each): HeldReport[] => {
      const log = lettersIdOf(each.log);
      return log === undefined ? [] : [{ ...each, log }];
    });
    const bySource = new Map(held.map((each) => [this.#with.index.get(each.log)?.deadLettersOf, each]));
    const own = report.held
      .filter(({ log }) => !log.endsWith(suffix))
      .map((each) => withStatusOf(bySource.get(each.log), each));
    group.hear({ ...report, held: own }, nowMs);
    if (replay === undefined) return undefined;
    const selection = this.#selectionOf(group, report.id, replay.reportOf(report.id)?.selection);
    const isLeaving = report.isLeaving || selection.logs.size === 0;
    const endedJobs = report.endedJobs?.map((job) => ({ ...job, log: lettersIdOf(job.log) ?? '' }));
    // A member that takes no notes cannot read the letters of a lane again.
    const progressFormat = report.takesNotes ? report.progressFormat : undefined;
    const changes = {
      selection,
      held,
      endedJobs,
      progressFormat,
      isLeaving,
      sharesKeys: false,
      delayMs: undefined,
      subscription: undefined,
    };
    replay.hear(this.#with.room.admit(replay, { ...report, ...changes, from: 'start' }), nowMs);
    for (const { log } of own) {
      for (const [letters, end] of Object.entries(group.cursors.get(log)?.replayEnds ?? {})) {
        const { cursor = 0, kept } = replay.cursors.get(letters) ?? {};
        // After a reset, the cursor passes a letter whose handler still runs. Its lane stays busy.
        if (cursor >= end && kept === undefined) group.setReplayEnd(log, letters, undefined);
      }
    }
    return replay;
  }

  /** @param last is returned if nothing has changed, so that the plan stays */
  #selectionOf(group: Group, member: string, last: Selection | undefined): Selection {
    const replays = group
      .logsOf(member)
      .flatMap(([, { replayEnds = {}, slots }]) => Object.keys(replayEnds).map((log) => ({ log, slots })))
      .filter(({ log }) => this.#with.index.get(log) !== undefined);
    const selection = {
      logs: new Set(replays.map(({ log }) => log)),
      slots: new Map(replays.flatMap(({ log, slots }) => (slots === undefined ? [] : [[log, slots]]))),
      version: 1,
    };
    return isDeepStrictEqual(selection, last) ? last! : selection;
  }
}

/** A description has no row for a replay, so its trouble is shown with its source. */
function withStatusOf(replay: HeldReport | undefined, source: HeldReport): HeldReport {
  if (replay === undefined) return source;
  const isNewer = (replay.lastFailure?.timeMs ?? 0n) > (source.lastFailure?.timeMs ?? 0n);
  return {
    ...source,
    slowHandler: source.slowHandler ?? replay.slowHandler,
    lastFailure: isNewer ? replay.lastFailure : source.lastFailure,
    wait: source.wait ?? replay.wait,
  };
}

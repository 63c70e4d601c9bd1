import { ApiError, type groupsV1, requireLogName } from '@commitlog/api';
import type { Caller, Session } from '@commitlog/broker';
import type { SystemStore } from '@commitlog/cluster';
import { replayGroupOf } from '@commitlog/record';
import { requireGroup } from '../administration/administration.js';
import { cursorsIn } from '../administration/group-cursors.js';
import type { GroupAccess } from '../logs/group-access.js';
import type { LogIndex } from '../logs/log-index.js';
import { invalid, requireGroupName } from '../requests.js';
import { cursorGrowth } from '../state/key-limits.js';
import { droppedUntilIn, type LetterRange, supersededIn } from '../state/superseded-letters.js';
import type { LetterCounts } from './letter-counts.js';
import { type GroupLetters, SourceReplay, type SourceReplayComponents } from './source-replay.js';

export interface ReplayComponents extends SourceReplayComponents {
  readonly session: Session;
  readonly store: SystemStore;
  readonly index: LogIndex;
  readonly access: GroupAccess;
  readonly counts: LetterCounts;
}

type Response = groupsV1.ReplayDeadLettersResponse;

/** How far the replays of a dead-letter log have come. */
interface Progress {
  /** The letters before this offset are no longer pending. */
  readonly cursor: number;
  /** The letters before this offset were given to the group. At least `cursor`. */
  readonly givenEnd: number;
  readonly takesReplays: boolean;
  readonly wasToSource: boolean;
  readonly superseded: readonly LetterRange[];
  /** As in `SupersededLetters`. */
  readonly droppedUntil: number;
}

/** How long a call appends. Then the caller continues with another one. */
const appendMsMax = 4000;
/** Number of groups that a warning names. */
const namedMax = 10;
const nothing: Response = { replayed: 0n, waiting: 0n, skipped: 0n, isToSource: false, warnings: [], next: '' };

/** One call of `ReplayDeadLetters`, for the command line, the console and the SDK. */
export class Replay {
  readonly #caller: Caller;
  readonly #with: ReplayComponents;

  constructor(caller: Caller, components: ReplayComponents) {
    this.#caller = caller;
    this.#with = components;
  }

  /** @throws ApiError */
  async run(request: groupsV1.ReplayDeadLettersRequest): Promise<Response> {
    const { access, index, catalog } = this.#with;
    const [group, log] = [requireGroupName(request.group), requireLogName(request.log)];
    const after = parseContinuation(request.after);
    access.requireOnGroup(this.#caller.principal, ['join', 'admin'], group);
    await index.loaded();
    const plain = (await catalog.find(log, { isCurrent: true }))?.log;
    const sources = plain === undefined ? index.named(log).filter(({ partitioned }) => partitioned === log) : [plain];
    const all = sources.flatMap(({ id }) => index.deadLettersOf(id)).sort((one, other) => (one.id < other.id ? -1 : 1));
    const [letters, following] = all.filter(({ id }) => id >= (after?.id ?? ''));
    if (after !== undefined && letters?.id !== after.id) {
      const message = `"${log}" or its dead-letter log was deleted during the replay: undelete it, and replay again`;
      throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log } });
    }
    const source = index.get(letters?.deadLettersOf ?? '');
    if (source === undefined || letters === undefined) return nothing;
    const response = await this.#replay({ group, source, letters }, request.isToSource, after?.end);
    return { ...response, next: response.next || (following?.id ?? '') };
  }

  /** @param knownEnd where the replay ends, if this call continues one to the source */
  async #replay(of: GroupLetters, wantsSource: boolean, knownEnd: number | undefined): Promise<Response> {
    const { access, session, catalog } = this.#with;
    const { principal } = this.#caller;
    const { group, source, letters } = of;
    const progress = await this.#progressOf(of);
    if (progress === undefined) return nothing;
    const isToSource = wantsSource || knownEnd !== undefined || !progress.takesReplays;
    const isReadable = [source, letters].some(({ name }) => access.has(principal, ['consume'], name));
    const isAdminEnough =
      !isToSource &&
      access.has(principal, ['admin'], group, 'group') &&
      (isReadable || access.has(principal, ['admin'], source.name));
    if (
      access.isDenied(principal, source.name) ||
      !(isAdminEnough || access.has(principal, ['consume'], letters.name))
    ) {
      const warning = `cannot look for dead letters in "${letters.name}": that needs the permission consume`;
      return { ...nothing, warnings: [warning] };
    }
    if (!isAdminEnough) {
      access.requireOnGroup(principal, ['join'], replayGroupOf(group));
      access.requireOnLog(principal, 'produce', source.name);
    }
    // Records that fail again become new dead letters. They are left for the next replay.
    const { startOffset, endOffset } = await session.bounds({ log: letters.name, logId: letters.id });
    const end = knownEnd ?? endOffset;
    if (progress.cursor >= end) return { ...nothing, isToSource };
    const isOverwriting = isToSource && (await catalog.find(source.name))?.log.settings.compaction !== undefined;
    const effect = `"${source.name}" is compacted, so appended dead letters replace newer values, and bring deleted keys back`;
    if (isOverwriting && !wantsSource && knownEnd === undefined) {
      const warning = `${effect}. They stay pending: start a consumer of "${group}" and replay again, or use --to-source`;
      return { ...nothing, warnings: [warning] };
    }
    const skipped = BigInt(Math.max(Math.min(startOffset, end) - progress.givenEnd, 0));
    const result = isToSource
      ? await this.#toSource({ ...of, superseded: progress.superseded }, end)
      : await this.#toGroup(of, progress, startOffset, end);
    const warnings = isToSource && result.replayed > 0n ? await this.#warningsOf(of, wantsSource) : [];
    if (isOverwriting && result.replayed > 0n) warnings.push(effect);
    if (progress.droppedUntil > Math.max(progress.cursor, startOffset)) {
      warnings.push(
        `the replay may repeat letters before offset ${progress.droppedUntil} of "${letters.name}" that the group has handled after a reset or seek: handled and pending letters alternate too often to remember them all`,
      );
    }
    return { ...result, isToSource, skipped, warnings };
  }

  /** Stores up to where the owner of the source gets the letters: see `ReplayMembers`. */
  async #toGroup(of: GroupLetters, before: Progress, start: number, end: number): Promise<Response> {
    const { counts, session } = this.#with;
    // A replay to the source may have died between an append and the save of its cursor.
    const isUnsure = before.wasToSource && before.givenEnd === before.cursor;
    if (isUnsure) await new SourceReplay(of, this.#with).run(0, this.#timeMs);
    const { cursor, givenEnd, superseded } = (isUnsure && (await this.#progressOf(of))) || before;
    const countFrom = (offset: number): Promise<number> =>
      counts.count(of.group, of.letters, { first: Math.max(offset, start), end, superseded }, session);
    const [pending, replayed] = [await countFrom(cursor), await countFrom(givenEnd)];
    // This call reports the letters that were trimmed so far, and the member reports queued ones.
    await this.#storeCursor(of, givenEnd === cursor ? start : cursor);
    await this.#setEnd(of, Math.max(end, givenEnd));
    return { ...nothing, replayed: BigInt(replayed), waiting: BigInt(Math.max(pending - replayed, 0)) };
  }

  async #toSource(of: GroupLetters, end: number): Promise<Response> {
    await this.#setEnd(of, undefined);
    const { replayed, isDone } = await new SourceReplay(of, this.#with).run(end, this.#timeMs);
    return { ...nothing, replayed: BigInt(replayed), next: isDone ? '' : `${of.letters.id} ${end}` };
  }

  get #timeMs(): number {
    return Math.min(appendMsMax, (this.#caller.deadlineMs - this.#with.clock.wallMs()) / 2);
  }

  /** @returns `undefined` if the group does not read the source */
  #progressOf({ group: name, source, letters }: GroupLetters): Promise<Progress | undefined> {
    return this.#with.rounds.run({
      ...{ groups: [name, replayGroupOf(name)], isCreating: false },
      change: (find, nowMs) => () => {
        const group = requireGroup(find, name);
        const stored = group.cursors.get(source.id);
        if (stored === undefined) return undefined;
        const { cursor = 0, outputLog } = find(replayGroupOf(name))?.cursors.get(letters.id) ?? {};
        const readers = group
          .members(nowMs)
          .flatMap(({ report }) => (report?.selection.logs.has(source.id) ? [report] : []));
        return {
          ...{ cursor, givenEnd: Math.max(cursor, stored.replayEnds?.[letters.id] ?? 0) },
          takesReplays: (readers.length > 0 ? readers : [stored]).every(({ takesReplays }) => takesReplays),
          wasToSource: outputLog === source.name,
          superseded: supersededIn(letters, stored.superseded),
          droppedUntil: droppedUntilIn(letters, stored.superseded),
        };
      },
    });
  }

  /** If the store has no room for `<group>.replay`, the caller gets the error, and not a member. */
  #storeCursor({ group, letters }: GroupLetters, cursor: number): Promise<void> {
    const name = replayGroupOf(group);
    return this.#with.rounds.run({
      groups: [name],
      isCreating: true,
      growth: (find) => {
        const replay = requireGroup(find, name);
        return replay.cursors.has(letters.id) ? undefined : cursorGrowth(replay, [1]);
      },
      change: (find) => {
        requireGroup(find, name).advance(letters.id, cursor);
        return () => undefined;
      },
    });
  }

  #setEnd({ group, source, letters }: GroupLetters, end: number | undefined): Promise<void> {
    return this.#with.rounds.run({
      ...{ groups: [group], isCreating: false },
      change: (find) => {
        this.#caller.signal.throwIfAborted();
        requireGroup(find, group).setReplayEnd(source.id, letters.id, end);
        return () => undefined;
      },
    });
  }

  /** Names only the groups that the caller may know of. */
  async #warningsOf({ group, source }: GroupLetters, isWanted: boolean): Promise<string[]> {
    const { access } = this.#with;
    const cursors = await cursorsIn(new Set([source.id]), this.#with);
    const others = cursors.map((cursor) => cursor.group).filter((name) => name !== group);
    if (isWanted && others.length === 0) return [];
    const known = others.filter((name) => access.has(this.#caller.principal, ['join', 'admin'], name, 'group'));
    const names = known.slice(0, namedMax).map((name) => `"${name}"`);
    if (names.length < others.length) names.push(`${others.length - names.length} not named here`);
    const reason = isWanted ? '' : `, because members of "${group}" cannot take a replay`;
    const effect = others.length === 0 ? '' : `. Other groups get them again, too: ${names.join(', ')}`;
    return [`the dead letters were appended to "${source.name}"${reason}${effect}`];
  }
}

/** Parses the id of a dead-letter log, and where its replay ends if that has begun. */
function parseContinuation(text: string): { readonly id: string; readonly end: number | undefined } | undefined {
  if (text === '') return undefined;
  const [, id, end] = /^(\w+)(?: (\d{1,15}))?$/.exec(text) ?? [];
  if (id !== undefined) return { id, end: end === undefined ? undefined : Number(end) };
  const message = `after: expected the "next" of the previous answer, got ${JSON.stringify(text.slice(0, 100))}`;
  throw invalid('after', message);
}

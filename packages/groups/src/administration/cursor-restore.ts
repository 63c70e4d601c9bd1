import { ApiError, type groupsV1, type Principal, partitionsMax, requireInteger, requireLogName } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { decodeLog, keys, ownCopy } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { revisionOf } from '@commitlog/cluster';
import { replayGroupOf } from '@commitlog/record';
import type { GroupAccess } from '../logs/group-access.js';
import type { LogIndex } from '../logs/log-index.js';
import { invalid, requireAnyGroupName } from '../requests.js';
import type { GroupToRestore } from '../restore/restored-cursors.js';
import { RestoredLetters } from '../restore/restored-letters.js';
import type { Rounds } from '../rounds/rounds.js';
import { firstCursor, type StoredCursor } from '../state/group-records.js';
import { kafkaLimits } from '../state/kafka-protocol.js';
import { cursorGrowth } from '../state/key-limits.js';
import { type PortableProgress, progressBefore, progressBytesMax, storedBytesOf } from '../state/progress.js';
import { requireGroup } from './administration.js';
import { requireCursors } from './cursor-permissions.js';

interface CursorRestoreComponents {
  readonly store: SystemStore;
  readonly access: GroupAccess;
  readonly index: LogIndex;
  readonly rounds: Rounds;
}

/** A cursor, without the epoch that its group gives it. */
interface Restored {
  readonly group: string;
  readonly log: string;
  readonly fields: Partial<StoredCursor>;
}

/** Gives groups their cursors in logs that are being restored, before a member can get those. */
export class CursorRestore {
  readonly #with: CursorRestoreComponents;

  constructor(components: CursorRestoreComponents) {
    this.#with = components;
  }

  /** See `RestoreCursors` in groups.proto. @throws ApiError */
  async add(request: groupsV1.RestoreCursorsRequest, principal: Principal): Promise<groupsV1.RestoreCursorsResponse> {
    const { store, access, index } = this.#with;
    const name = requireAnyGroupName(request.group);
    if (request.cursors.length > partitionsMax) throw invalid('cursors', `expected at most ${partitionsMax}`);
    access.requireOnGroup(principal, ['admin'], name);
    const cursors = request.cursors.map(({ log }) => ({ log: { name: requireLogName(log) } }));
    requireCursors(principal, { group: name, cursors, advice: 'the restore includes this one' }, this.#with);
    if (request.isDryRun) return {};
    // A round also assigns logs, so it must know all of them.
    await index.loaded();
    await revisionOf(store);
    const restored = (await Promise.all(request.cursors.map((cursor) => this.#cursorsOf(name, cursor)))).flat();
    for (const group of [replayGroupOf(name), name]) {
      const cursors = restored.filter((each) => each.group === group);
      if (cursors.length > 0) await this.#store(group, cursors, group === name && request.expires);
    }
    return {};
  }

  async #store(name: string, cursors: readonly Restored[], isKafka: boolean): Promise<void> {
    const sizes = cursors.map(
      ({ fields: { metadata = '', progress } }) => 1 + Buffer.byteLength(metadata) + storedBytesOf(progress),
    );
    await this.#with.rounds.run({
      ...{ groups: [name], isCreating: true, isKafka },
      growth: (find) => cursorGrowth(requireGroup(find, name), sizes),
      change: (find) => {
        const group = requireGroup(find, name);
        const first = firstCursor(group.record);
        for (const { log, fields } of cursors) {
          const progress = fields.progress && { ...fields.progress, epoch: first.epoch };
          group.restore(log, { ...first, ...fields, progress });
        }
        return () => undefined;
      },
    });
  }

  /** The cursor and those of `<group>.replay`, or an empty list if the restore is finished. */
  async #cursorsOf(group: string, wanted: groupsV1.RestoredCursor): Promise<readonly Restored[]> {
    const { log: name, logId, metadata, takesReplays, replays } = wanted;
    if (Buffer.byteLength(metadata) > kafkaLimits.metadataBytes) {
      throw invalid('metadata', `expected at most ${kafkaLimits.metadataBytes} bytes`);
    }
    const log = await this.#logWith(logId);
    if (log?.name !== name) throw notRestored(name);
    if (log.restore === undefined) return [];
    const { endOffset } = log.restore;
    const [own, ofReplay] = groupsToRestore(group, wanted);
    const letters = new RestoredLetters([own, ofReplay]);
    const restored: Restored[] = [];
    for (const { lettersId: id } of replays) {
      const { deadLettersOf, restore } = (await this.#logWith(id)) ?? {};
      if (deadLettersOf !== log.id) throw notRestored(name);
      if (restore === undefined) return [];
      letters.add({ id, newId: id, source: log.id, nextOffset: restore.endOffset });
      const cursor = ofReplay.cursors.get(id);
      if (cursor === undefined) continue;
      const fields = { cursor: Math.min(cursor, restore.endOffset), ...letters.of(ofReplay, id, restore.endOffset) };
      restored.push({ group: ofReplay.name, log: id, fields });
    }
    const cursor = Math.min(requireInteger('cursor', wanted.cursor), endOffset);
    const progress = progressBefore(endOffset, requireProgress(wanted.progress), { cursor, epoch: 0 });
    const fields = { cursor, metadata: metadata || undefined, takesReplays, progress };
    return [...restored, { group, log: log.id, fields: { ...fields, ...letters.of(own, log.id, endOffset) } }];
  }

  async #logWith(id: string): Promise<CatalogLog | undefined> {
    const stored = await this.#with.store.get(keys.log(id.slice(0, 64)), ownCopy);
    return stored && decodeLog(stored);
  }
}

/** What a group and `<group>.replay` knew of the dead letters of one log. */
function groupsToRestore(
  name: string,
  { logId, isRepeating = false, replays }: groupsV1.RestoredCursor,
): readonly [own: GroupToRestore, ofReplay: GroupToRestore] {
  const offset = (value: bigint): number => requireInteger('replays', value);
  const rangeOf = (range: groupsV1.LetterRange) => [offset(range.firstOffset), offset(range.nextOffset)] as const;
  const own = {
    ...{ name, createdMs: 0, cursors: new Map(), repeats: new Map([[logId, isRepeating]]) },
    replayEnds: new Map(replays.map(({ lettersId, endOffset }) => [lettersId, offset(endOffset)])),
    supersededLetters: new Map(replays.map(({ lettersId, superseded }) => [lettersId, superseded.map(rangeOf)])),
  };
  const cursors = replays.flatMap(({ lettersId, cursor }) =>
    cursor === undefined ? [] : [[lettersId, offset(cursor)] as const],
  );
  return [own, { name: replayGroupOf(name), createdMs: 0, cursors: new Map(cursors) }];
}

function requireProgress(wanted: groupsV1.LogProgress | undefined): PortableProgress | undefined {
  const progress = wanted && { ...wanted, data: Buffer.from(wanted.data).toString('base64') };
  if (storedBytesOf(progress) <= progressBytesMax) return progress;
  throw invalid('progress', 'expected progress that DescribeGroup has returned, got a larger one');
}

function notRestored(name: string): ApiError {
  const message = `no log "${name}" with this id is being restored: begin the restore again`;
  return new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
}

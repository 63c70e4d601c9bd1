import { ApiError, type groupsV1, type Principal, partitionsMax, requireInteger, requireLogName } from '@commitlog/api';
import { decodeLog, keys, ownCopy } from '@commitlog/catalog/internal';
import type { SystemStore } from '@commitlog/cluster';
import { revisionOf } from '@commitlog/cluster/internal';
import type { GroupAccess } from '../logs/group-access.js';
import type { LogIndex } from '../logs/log-index.js';
import { invalid, requireAnyGroupName } from '../requests.js';
import type { Rounds } from '../rounds/rounds.js';
import { type Commit, kafkaLimits } from '../state/kafka-protocol.js';
import { cursorGrowth } from '../state/key-limits.js';
import { requireGroup } from './administration.js';
import { requireCursors } from './cursor-permissions.js';

interface CursorRestoreComponents {
  readonly store: SystemStore;
  readonly access: GroupAccess;
  readonly index: LogIndex;
  readonly rounds: Rounds;
}

/** Gives groups their cursors in logs that are being restored, before a member can get those. */
export class CursorRestore {
  readonly #with: CursorRestoreComponents;

  constructor(components: CursorRestoreComponents) {
    this.#with = components;
  }

  /** See `RestoreCursors` in groups.proto. @throws ApiError */
  async add(request: groupsV1.RestoreCursorsRequest, principal: Principal): Promise<groupsV1.RestoreCursorsResponse> {
    const { store, access, index, rounds } = this.#with;
    const name = requireAnyGroupName(request.group);
    if (request.cursors.length > partitionsMax) throw invalid('cursors', `expected at most ${partitionsMax}`);
    access.requireOnGroup(principal, ['admin'], name);
    const cursors = request.cursors.map(({ log }) => ({ log: { name: requireLogName(log) } }));
    requireCursors(principal, { group: name, cursors, advice: 'the restore includes this one' }, this.#with);
    if (request.isDryRun) return {};
    // A round also assigns logs, so it must know all of them.
    await index.loaded();
    await revisionOf(store);
    const commits = (await Promise.all(request.cursors.map((cursor) => this.#commitOf(cursor)))).flat();
    if (commits.length === 0) return {};
    const sizes = commits.map(({ metadata }) => 1 + Buffer.byteLength(metadata));
    await rounds.run({
      ...{ groups: [name], isCreating: true, isKafka: request.expires },
      growth: (find) => cursorGrowth(requireGroup(find, name), sizes),
      change: (find) => {
        const group = requireGroup(find, name);
        // A late copy of this call must not move a cursor that members have advanced.
        for (const commit of commits) if (!group.cursors.has(commit.log)) group.commit(commit);
        return () => undefined;
      },
    });
    return {};
  }

  /** Returns an empty list if the log's restore is finished. */
  async #commitOf({ log: name, logId, cursor, metadata }: groupsV1.RestoredCursor): Promise<readonly Commit[]> {
    if (Buffer.byteLength(metadata) > kafkaLimits.metadataBytes) {
      throw invalid('metadata', `expected at most ${kafkaLimits.metadataBytes} bytes`);
    }
    const stored = await this.#with.store.get(keys.log(logId.slice(0, 64)), ownCopy);
    const log = stored && decodeLog(stored);
    if (log?.name !== name) {
      const message = `no log "${name}" with this id is being restored: begin the restore again`;
      throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
    }
    if (log.restore === undefined) return [];
    return [{ log: log.id, offset: Math.min(requireInteger('cursor', cursor), log.restore.endOffset), metadata }];
  }
}

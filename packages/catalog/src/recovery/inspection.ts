import { crc32 } from 'node:zlib';
import { ApiError, defaultLog } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import type { SystemStore } from '@commitlog/cluster';
import { LogError } from '@commitlog/log';
import { storageOf } from '@commitlog/raft';
import { baseOffsetOf, headerBytes, lengthOf, nextOffsetOf } from '@commitlog/record';
import { ReplicatedLog, ReplicatedLogError, type ServedLog } from '@commitlog/replicated-log';
import { type Clock, untilAborted, withTimeout } from '@commitlog/runtime';
import { isPlaced, readEntry } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { endsById } from '../replicas/group-logs.js';
import type { Replicas } from '../replicas/replicas.js';

/** Answers questions about the replicas on one node. Calls fail with an `ApiError`. */
export interface Inspector {
  getChecksums(request: inspectionV1.GetChecksumsRequest): Promise<inspectionV1.GetChecksumsResponse>;
  getMember(request: inspectionV1.GetMemberRequest): Promise<inspectionV1.GetMemberResponse>;
  checkArchive(
    request: inspectionV1.CheckArchiveRequest,
    call: { readonly signal: AbortSignal },
  ): Promise<inspectionV1.CheckArchiveResponse>;
}

export interface InspectionComponents {
  readonly store: SystemStore;
  readonly replicas: Pick<Replicas, 'replicaOf' | 'openReplicaOf'>;
  readonly clock: Clock;
}

/** Maximum size of the batches in one answer, except for the last batch. */
export const checksumBytesMax: number = 1024 * 1024;
/** Maximum number of missing objects in one answer. */
const missingMax = 100;
/** How long an answer waits for a leader. */
const confirmMsMax = 1500;
/** The fields of a batch's header before this one depend on its index, which changes in a move. */
const termAt = 16;

/** Whether a node has answered that it cannot use its replica. */
export function isRefusal({ code }: ApiError): boolean {
  return code === 'FAILED_PRECONDITION';
}

/** The {@link Inspector} of this node. */
export class Inspection implements Inspector {
  readonly #with: InspectionComponents;

  constructor(components: InspectionComponents) {
    this.#with = components;
  }

  async getChecksums(request: inspectionV1.GetChecksumsRequest): Promise<inspectionV1.GetChecksumsResponse> {
    const { logId: id, startOffset, endOffset } = request;
    const replica =
      id === defaultLog ? this.#with.replicas.openReplicaOf({ id })! : await this.#replicaOf(await this.#logOf(id));
    const isEmpty = startOffset >= endOffset;
    const isConfirmed = (isEmpty || endOffset > replica.endOffset) && (await this.#isConfirmed(replica));
    const end = replica.endOffset;
    // All replicas share the archive, so there is nothing to compare in it.
    const isLocal = !isEmpty && startOffset >= replica.firstLocalOffset && startOffset < end;
    const read = isLocal ? await checksumsOf(replica, request) : { batches: [], bytes: 0, generation: 0 };
    return { ...read, startOffset: replica.firstLocalOffset, endOffset: end, isConfirmed };
  }

  async checkArchive(
    { logId, readOffset }: inspectionV1.CheckArchiveRequest,
    { signal }: { readonly signal: AbortSignal },
  ): Promise<inspectionV1.CheckArchiveResponse> {
    const replica = await this.#replicaOf(await this.#logOf(logId));
    // A replica that has missed a trim names objects that were rightly deleted.
    if (!(await this.#isConfirmed(replica))) throw refusal('no leader confirms that the replica is up to date');
    const missing: string[] = [];
    const { firstOffset: startOffset, archiveStatus } = replica;
    const archived = { startOffset, endOffset: Math.max(startOffset, archiveStatus?.endOffset ?? 0) };
    try {
      if (readOffset !== undefined) {
        return { missing, archived, object: await objectAt(readOffset, replica, signal), problem: '' };
      }
      for await (const object of replica.missingObjects(signal)) if (missing.push(object) === missingMax) break;
      return { missing, archived, problem: '' };
    } catch (error) {
      if (!isOfLog(error)) throw error;
      return { missing, archived, problem: error.message };
    }
  }

  async getMember({ logId }: inspectionV1.GetMemberRequest): Promise<inspectionV1.GetMemberResponse> {
    const log = await this.#logOf(logId, { isCurrent: true });
    const replica = await this.#replicaOf(log);
    if (!(replica instanceof ReplicatedLog) || replica.member.id !== log.group) {
      throw new ApiError('UNAVAILABLE', 'the replica is about to change its Raft group');
    }
    const hasLeader = await this.#isConfirmed(replica);
    const { self, lastTerm, lastIndex, configuration } = replica.member.status;
    const { voters, outgoing } = configuration.configuration;
    const member = {
      ...{ replicaId: storageOf(self), lastTerm, lastIndex, hasLeader },
      ...{ voters: [...voters], outgoing: [...outgoing], obstacle: '', ends: [] },
    };
    if (hasLeader) return member;
    try {
      const surviving = await replica.survivingEnds(log.isCarrier === true);
      const ends = Array.from(endsById(log, surviving), ([id, { nextOffset, appendTime }]) => ({
        logId: id,
        endOffset: nextOffset,
        appendTimeMs: Math.max(appendTime, 0),
      }));
      return { ...member, ends };
    } catch (error) {
      if (!isOfLog(error)) throw error;
      return { ...member, obstacle: error.message };
    }
  }

  async #logOf(id: string, { isCurrent } = { isCurrent: false }): Promise<CatalogLog> {
    const found = await readEntry(this.#with.store, id, { isCurrent });
    if (found !== undefined && isPlaced(found.log)) return found.log;
    if (isCurrent) throw refusal('the log does not exist');
    return await this.#logOf(id, { isCurrent: true });
  }

  async #replicaOf(log: CatalogLog): Promise<ServedLog> {
    const replica = await this.#with.replicas.replicaOf(log).catch((error: Error) => {
      throw refusal(`the replica cannot be opened: ${error.message}`);
    });
    if (replica === undefined) throw refusal('the replica does not run');
    return replica;
  }

  async #isConfirmed(replica: ServedLog): Promise<boolean> {
    try {
      await withTimeout({ timeoutMs: confirmMsMax }, this.#with.clock, (late) => untilAborted(replica.confirm(), late));
      return true;
    } catch {
      return false;
    }
  }
}

async function objectAt(
  offset: number,
  replica: ServedLog,
  signal: AbortSignal,
): Promise<inspectionV1.ReadObject | undefined> {
  const checked = await replica.checkObjectAt(offset, signal);
  if (checked === undefined) return undefined;
  const { firstOffset: startOffset, nextOffset: endOffset, bytes, damage } = checked;
  return { startOffset, endOffset, bytes, damaged: damage?.url ?? '', message: damage?.message ?? '' };
}

/** A read checks each body against the CRC in its header, so the header stands for the batch. */
async function checksumsOf(
  replica: ServedLog,
  { startOffset, endOffset, bytesMax }: inspectionV1.GetChecksumsRequest,
): Promise<Pick<inspectionV1.GetChecksumsResponse, 'batches' | 'bytes' | 'generation'>> {
  const maxBytes = Math.max(1, Math.min(bytesMax, checksumBytesMax));
  const read = { batches: [] as inspectionV1.BatchChecksum[], bytes: 0, generation: 0 };
  // Another replica may not have applied a trim or the end of a transaction yet.
  const options = { from: { offset: startOffset }, maxBytes, withStubs: true, isUncut: true, uncommitted: true };
  try {
    for await (const { bytes, compaction } of replica.read(options)) {
      if (bytes.length === 0) continue;
      // The batches after the history are the same in all generations.
      const generation =
        compaction !== undefined && baseOffsetOf(bytes) < compaction.historyEnd ? compaction.generation : 0;
      if (read.bytes > 0 && generation !== read.generation) break;
      read.generation = generation;
      for (let at = 0; at < bytes.length; at += lengthOf(bytes, at)) {
        const nextOffset = nextOffsetOf(bytes, at);
        const removed = Math.max(0, baseOffsetOf(bytes, at) - (read.batches.at(-1)?.nextOffset ?? startOffset));
        read.batches.push({ nextOffset, removed, checksum: crc32(bytes.subarray(at + termAt, at + headerBytes)) });
        read.bytes += lengthOf(bytes, at);
        if (nextOffset >= endOffset || read.bytes >= maxBytes) return read;
      }
      // Otherwise nearly all of another slice would be read in vain.
      if (read.bytes * 2 >= maxBytes) break;
    }
  } catch (error) {
    if (!isOfLog(error)) throw error;
    // The next request meets the error again, at its exact offset. A trim shows in the bounds.
    if (read.bytes === 0 && startOffset >= replica.firstLocalOffset) throw refusal(error.message);
  }
  return read;
}

function isOfLog(error: unknown): error is ReplicatedLogError | LogError {
  return error instanceof ReplicatedLogError || error instanceof LogError;
}

function refusal(reason: string): ApiError {
  return new ApiError('FAILED_PRECONDITION', reason);
}

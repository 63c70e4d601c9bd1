import { sumArchives } from '@commitlog/api';
import { type ClusterArchive, isClaimOfMove } from '@commitlog/catalog';
import type { Alarm } from '@commitlog/cluster';
import type { ArchiveStatus } from '@commitlog/replicated-log';
import { sizeText } from '@commitlog/runtime/internal';
import type { Registry } from 'prom-client';
import { ScrapedMetrics } from './scraped-metrics.js';

interface Group {
  readonly member: { readonly isLeader: boolean };
  readonly archiveStatus: ArchiveStatus | undefined;
}

/** The replicas of a node, and its use of the bucket. */
export interface Archives {
  readonly archive: Pick<ClusterArchive, 'counts' | 'problems'> | undefined;
  readonly replicas: { groups(): Iterable<readonly [log: { readonly name: string }, group: Group]> };
}

type LedArchive = ArchiveStatus & { readonly log: string };

/** A log with a larger backlog gets a warning, also while its uploads succeed. */
const backlogBytesMax = 4 * 2 ** 30;

/** @param archives `undefined` while the node starts */
export function registerArchiveMetrics(registry: Registry, archives: () => Archives | undefined): void {
  const scraped = new ScrapedMetrics(registry);
  const gauge = (name: string, help: string, field: 'bytes' | 'backlogBytes'): void =>
    scraped.gauge(name, help, () => {
      const known = archives();
      return known && sumArchives(ledBy(known))[field];
    });
  const counter = (name: string, help: string, field: keyof ClusterArchive['counts']): void =>
    scraped.counter(name, help, () => archives()?.archive?.counts[field]);
  gauge('commitlog_archive_bytes', 'Size of the archives of the logs that this node leads.', 'bytes');
  gauge('commitlog_archive_backlog_bytes', 'Bytes of these logs that are due for the archive.', 'backlogBytes');
  counter('commitlog_archive_uploaded_bytes_total', 'Bytes that this node has stored in the bucket.', 'uploadedBytes');
  counter('commitlog_archive_read_bytes_total', 'Bytes that this node has fetched for readers.', 'readBytes');
  counter('commitlog_archive_deleted_objects_total', 'Archived objects that this node has deleted.', 'deletedObjects');
  counter('commitlog_archive_failures_total', 'Failed uploads, reads and deletions of archived objects.', 'failures');
}

/** Makes no request, so the status works while the bucket hangs. */
export function* archiveAlarms(archives: Archives): Generator<Alarm, void, undefined> {
  const { unreachable, damaged = [], foreignClaim, heldFor = [] } = archives.archive?.problems ?? {};
  if (unreachable !== undefined) {
    const message = `A request to the bucket of the archive has failed: ${unreachable}. If uploads fail too, records stay on the disks, so watch the free space.`;
    yield { kind: 'archive-unreachable', message, isWarning: true };
  }
  const behind = ledBy(archives).filter(isBehind);
  if (behind.length > 0) {
    const { log, problem } = behind.find((each) => each.problem !== undefined) ?? behind[0]!;
    const logs = behind.length === 1 ? `"${log}"` : `${behind.length} logs, such as "${log}",`;
    const cause = problem === undefined ? '' : ` The last attempt has failed: ${problem}.`;
    const message = `${sizeText(sumArchives(behind).backlogBytes)} of ${logs} wait for the archive.${cause} Watch the free disk space.`;
    yield { kind: 'archive-backlog', message, isWarning: true };
  }
  if (damaged.length > 0) {
    const message = `Objects of the archive are missing or damaged: ${damaged.join(', ')}. Put them back, or trim their records.`;
    yield { kind: 'archive-damaged', message };
  }
  if (foreignClaim !== undefined) yield sharedAlarm(foreignClaim);
  if (heldFor.length > 0) {
    const message = `No archived records are deleted, because replicas on ${heldFor.join(', ')} were put in quarantine or set aside, and may need them. Rescue their records and delete set-aside/ there. Deletions resume when each of these nodes runs without such data, or is removed.`;
    yield { kind: 'archive-held', message, isWarning: true };
  }
}

function sharedAlarm(claim: string): Alarm {
  const command = '`commitlog cluster claim-archive`';
  if (isClaimOfMove(claim)) {
    const message = `Deletions in the archive wait, because all voters have new addresses, so this cluster may run on copies of another one's disks. If it was only moved, and no other cluster needs the archive, run ${command}.`;
    return { kind: 'archive-shared', message, isWarning: true };
  }
  const message = `The archive has the unknown claim ${claim}, so this cluster's disks were copied, or restored from snapshots. No archived records are deleted meanwhile. Once only this cluster remains, run ${command}.`;
  return { kind: 'archive-shared', message };
}

function isBehind({ backlogBytes, problem }: ArchiveStatus): boolean {
  return backlogBytes > (problem === undefined ? backlogBytesMax : 0);
}

function ledBy({ replicas }: Archives): LedArchive[] {
  const led: LedArchive[] = [];
  for (const [{ name }, { member, archiveStatus }] of replicas.groups()) {
    if (archiveStatus !== undefined && member.isLeader) led.push({ ...archiveStatus, log: name });
  }
  return led;
}

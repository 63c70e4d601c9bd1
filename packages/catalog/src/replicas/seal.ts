import { defaultLog } from '@commitlog/api';
import { ReplicatedLog, type ServedLog } from '@commitlog/replicated-log';
import type { CatalogLog } from '../records/catalog-types.js';

/*
 * A seal tells the replicas of a log that it was deleted, also on nodes whose copy of the catalog
 * is old. It is in the log's metadata, and has the `sealRevision` of the log's record. It stops
 * the requests that have found an earlier record. So the record that `undelete` writes lifts it.
 */

/** The revision of the seal in a log's metadata; 0 if the log was never sealed. */
export function sealRevisionOf(metadata: string): number {
  return metadata === '' ? 0 : ((JSON.parse(metadata) as Pick<CatalogLog, 'sealRevision'>).sealRevision ?? 0);
}

/** The metadata with a seal. A delayed seal does not replace a later one. */
export function withSeal(metadata: string, revision: number): string {
  return JSON.stringify({
    ...JSON.parse(metadata || '{}'),
    sealRevision: Math.max(sealRevisionOf(metadata), revision),
  });
}

/** Whether the metadata tells of a deletion that a record of the catalog lacks. */
export function isSealed({ name, sealRevision = 0 }: CatalogLog, metadata: string): boolean {
  // The metadata of `default` is the state of the cluster.
  return name !== defaultLog && sealRevisionOf(metadata) > sealRevision;
}

/** Whether a small log may be deleted although this replica has no seal. */
export function mayLackSeal({ carrier }: CatalogLog, replica: ServedLog): boolean {
  if (carrier === undefined) return false;
  // A frozen log takes no seal, and so brings none to its new group.
  if (replica.isMoving || replica instanceof ReplicatedLog) return true;
  // A carrier forgets a purged log together with its seal. The log looks new then.
  return replica.endOffset === 0 && replica.describe().commitIndex === 0;
}

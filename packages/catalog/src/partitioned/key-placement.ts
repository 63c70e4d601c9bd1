import type { KeyPlacement, LogPartition } from '../records/catalog-types.js';

/*
 * Whether a compacted log refuses a key in another partition than that of its hash. See
 * docs/internals/key-placement.md. Like a seal, the fence is in each partition's metadata, so that
 * it also binds a leader whose copy of the catalog is old.
 */

interface Metadata {
  /** `of` is the id of the partitioned log: a restored replica may belong to another one. */
  readonly keyFence?: { readonly of: string; readonly epoch: number };
}

const initial: KeyPlacement = { state: 'auto', epoch: 0 };

export function keyPlacementOf({ keyPlacement = initial }: Pick<LogPartition, 'keyPlacement'>): KeyPlacement {
  return keyPlacement;
}

/** The placement after an operator's choice; `undefined` if that changes nothing. */
export function chosenPlacement({ state, epoch }: KeyPlacement, choice?: 'any' | 'auto'): KeyPlacement | undefined {
  const isChange = choice !== undefined && (choice === 'any') !== (state === 'any');
  return isChange ? { state: choice, epoch: epoch + 1 } : undefined;
}

/** The metadata with the fence of the partition's epoch. It does not replace a later one. */
export function withKeyFence(metadata: string, partition: LogPartition): string {
  const epoch = Math.max(keyPlacementOf(partition).epoch, fencedEpoch(metadata, partition));
  return JSON.stringify({ ...JSON.parse(metadata || '{}'), keyFence: { of: partition.of, epoch } });
}

/** Any later change of the record lifts a fence, so no replica has to remove it. */
export function refusesMisplacedKeys(metadata: string, partition: LogPartition): boolean {
  const { state, epoch } = keyPlacementOf(partition);
  return state === 'closing' || state === 'hash' || fencedEpoch(metadata, partition) > epoch;
}

function fencedEpoch(metadata: string, { of }: LogPartition): number {
  const { keyFence } = metadata === '' ? {} : (JSON.parse(metadata) as Metadata);
  return keyFence?.of === of ? keyFence.epoch : 0;
}

import { newId } from '@commitlog/cluster';
import type { Clock, Random } from '@commitlog/runtime';
import type { CatalogLog } from '../records/catalog-types.js';
import { defaultSettings } from './log-settings.js';

/**
 * How the records of a carrier's logs are removed: only on request, by time, or by a size limit. To
 * erase a record, a carrier copies those of its other logs, so the kinds are kept apart.
 */
export type CarrierKind = 'lasting' | 'expiring' | 'capped';

/** Identifies a carrier, so that all nodes which need it create the same one. */
export interface CarrierSlot {
  readonly kind: CarrierKind;
  /** The position of its first leader among the sorted names of the nodes, from 0. */
  readonly place: number;
  /** Counts the carriers of one kind and place, from 0. */
  readonly sequence: number;
}

/** What a carrier stores, or may store. */
export interface CarrierContent {
  readonly logs: number;
  readonly bytes: number;
}

/** Limits the size of a carrier's checkpoints, and the bytes that one erasure copies. */
export const carrierCapacity: CarrierContent = { logs: 10_000, bytes: 2 ** 32 };

/** The share of its capacity that a carrier uses. From 1 on, it takes no new logs. */
export function fillOf({ logs, bytes }: CarrierContent, capacity: CarrierContent = carrierCapacity): number {
  return Math.max(logs / capacity.logs, bytes / capacity.bytes);
}

/** A carrier has the default number of replicas. Its logs begin at 0, without gaps or archives. */
export function canShare({ settings, stream }: CatalogLog): boolean {
  const { replicas, compaction, archive } = settings;
  return replicas === defaultSettings.replicas && (stream?.fork ?? compaction ?? archive) === undefined;
}

export function carrierKindOf({ settings: { retention }, stream }: CatalogLog): CarrierKind {
  if ((retention.maxAgeMs ?? stream?.ttlSeconds ?? stream?.expiresAtMs) !== undefined) return 'expiring';
  return retention.maxBytes === undefined ? 'lasting' : 'capped';
}

/**
 * Carriers stored by earlier releases are `carrier-1` and so on. Those mix all kinds, so they get
 * no new logs.
 */
export function carrierIdOf({ kind, place, sequence }: CarrierSlot): string {
  return `carrier-${place + 1}-${kind}-${sequence + 1}`;
}

/** A carrier before it has replicas. */
export function newCarrier(
  slot: CarrierSlot,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): CatalogLog {
  return {
    id: carrierIdOf(slot),
    // Names of logs have no spaces.
    name: `small logs ${slot.place + 1}, ${slot.kind} ${slot.sequence + 1}`,
    isCarrier: true,
    group: newId(random),
    settings: defaultSettings,
    state: 'created',
    createdMs: clock.wallMs(),
  };
}

import { scheduleNameOf } from '@commitlog/api';
import { type Features, upgradeAdvice } from '@commitlog/api/peer';
import { CatalogError, notFound } from '../records/catalog-error.js';
import { keys, readDeletedSchedule, readEntry, readSchedule } from '../records/catalog-records.js';
import type { CatalogLog, LogSettings, NameOptions } from '../records/catalog-types.js';
import { partitionedNameOf, readPartitioned, recordChange } from '../records/partitioned-records.js';
import { joined, nothing, type Part, transact, transactionOf } from '../records/transact.js';
import type { Creation } from './creation.js';
import { type DeletionComponents, deletion, isLive, rewriting, undeleted } from './deletion.js';
import type { LogNames } from './log-names.js';
import type { LookupComponents } from './lookup.js';
import { urgentPurge } from './purges.js';

interface ScheduleLogsComponents extends LookupComponents, DeletionComponents {
  readonly creation: Creation;
  readonly names: LogNames;
  /** Default: all features. */
  readonly features?: Features;
}

/** A log or a partitioned log. */
type Target = Pick<CatalogLog, 'id' | 'name' | 'settings'>;

/**
 * Creates the schedule log of a target, and lets it follow that target. Its name follows from the
 * target's, and no other log can have it. Each plan needs a transaction that checks the revision of
 * the target, so that it does not miss a schedule log that is created meanwhile.
 */
export class ScheduleLogs {
  readonly #with: ScheduleLogsComponents;

  constructor(components: ScheduleLogsComponents) {
    this.#with = components;
  }

  /** See `Catalog.openSchedule`. */
  async open(targetId: string): Promise<CatalogLog> {
    const { store, creation, features } = this.#with;
    requireSchedules(features);
    return await transact(store, async () => {
      const { target, touch } = await this.#target(targetId);
      const known = await readSchedule(store, target);
      if (known !== undefined) return { result: known.log };
      const wanted = { name: scheduleNameOf(target.name), settings: scheduleSettingsOf(target), scheduleOf: targetId };
      const { result, transaction } = await creation.plan([wanted], {});
      const created = { conditions: transaction.if ?? [], operations: transaction.do ?? [] };
      return { result: result[0]!.log, transaction: transactionOf(joined([touch, created])) };
    });
  }

  /** Plans to give a schedule log the number of replicas that its target has from now on. */
  async change(target: Target, replicas: LogSettings['replicas']): Promise<Part> {
    const stored = await readSchedule(this.#with.store, target);
    if (stored === undefined || stored.log.settings.replicas === replicas) return nothing;
    return rewriting(stored, { ...stored.log, settings: { ...stored.log.settings, replicas } });
  }

  /** For a partitioned log. That of a plain log is a part of `deletion`. */
  async deletion(target: Target): Promise<Part> {
    const stored = await readSchedule(this.#with.store, target);
    return stored === undefined ? nothing : await deletion(stored, this.#with);
  }

  /** @param target with the name that it gets */
  async undeletion(target: Target, formerName: string, options: NameOptions): Promise<Part> {
    const stored = await readDeletedSchedule(this.#with.store, { id: target.id, name: formerName });
    if (stored === undefined) return nothing;
    const log = { ...undeleted(stored.log), name: scheduleNameOf(target.name) };
    const unlisting: Part = { conditions: [], operations: [{ kind: 'delete', key: keys.deleted(stored.log) }] };
    return joined([rewriting(stored, log), unlisting, await this.#with.names.reservedNaming(log, options)]);
  }

  async purge(target: Target): Promise<Part> {
    const stored = await readDeletedSchedule(this.#with.store, target);
    return stored === undefined ? nothing : await urgentPurge(stored, this.#with);
  }

  /** @returns also a write of the target's record, so that a concurrent change sees the new log */
  async #target(id: string): Promise<{ readonly target: Target; readonly touch: Part }> {
    const { store, defaultEntry } = this.#with;
    // This also makes this node's copy current.
    const all = await readPartitioned(store, id, { isCurrent: true });
    const ofDefault = defaultEntry?.().log;
    // `default` has no record, and is never deleted.
    if (id === ofDefault?.id) return { target: ofDefault, touch: nothing };
    if (all?.task !== undefined) {
      throw new CatalogError('unavailable', `the partitions of "${all.log.name}" are being changed: try again`);
    }
    if (all !== undefined && all.log.deletedMs === undefined) return { target: all.log, touch: recordChange(all, all) };
    const stored = await readEntry(store, id, { isCurrent: false });
    if (stored === undefined || !isLive(stored.log)) throw notFound(`with the id "${id}", or it was deleted`);
    requireSchedulable(stored.log);
    return { target: stored.log, touch: rewriting(stored, stored.log) };
  }
}

export function scheduleSettingsOf({ settings }: Pick<Target, 'settings'>): LogSettings {
  return { replicas: settings.replicas, retention: {} };
}

/** @throws CatalogError `needs-upgrade` */
export function requireSchedules(features: Features | undefined): void {
  if (features?.has('schedules') !== false) return;
  throw new CatalogError('needs-upgrade', `schedules need a cluster whose upgrade is final: ${upgradeAdvice}`);
}

type Candidate = Pick<CatalogLog, 'name' | 'partition' | 'deadLettersOf' | 'scheduleOf' | 'stream'>;

/** @throws CatalogError `invalid` */
export function requireSchedulable(log: Candidate): void {
  const why = scheduleObstacleOf(log);
  if (why !== undefined)
    throw new CatalogError('invalid', `"${log.name}" cannot have a schedule, because ${why}`, { field: 'log' });
}

/** Why a log cannot have a schedule; `undefined` if it can. */
export function scheduleObstacleOf(log: Candidate): string | undefined {
  const whole = partitionedNameOf(log);
  if (whole !== undefined) return `it is only one partition: schedule the record in "${whole}"`;
  if (log.deadLettersOf !== undefined) return 'it has the dead letters of another log';
  if (log.scheduleOf !== undefined) return 'it is the schedule of another log';
  const expires = (log.stream?.ttlSeconds ?? log.stream?.expiresAtMs) !== undefined;
  return expires ? 'it expires, and its entries would be lost with it' : undefined;
}

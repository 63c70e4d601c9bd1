import { ApiError, requireLogName, scheduleTargetOf } from '@commitlog/api';
import type { CatalogEntry, CatalogLog } from '@commitlog/catalog';
import { groupOf, logsPerTurn, parsePartition, preferredLeader } from '@commitlog/catalog';
import { nodeOf } from '@commitlog/raft';
import { type Clock, Pace, type Timer } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import { withCatalog } from '../calls/catalog-errors.js';
import { locatingActions, Permissions } from '../calls/permissions.js';
import type { LogLocation } from '../calls/read-types.js';
import type { LogRouter } from './log-router.js';
import { missingLog, refusePartitioned, reservedName } from './missing-log.js';
import type { Logs } from './routes.js';

export interface LogLocationsComponents {
  readonly logs: Logs;
  readonly router: Pick<LogRouter, 'wouldCreate' | 'appendError' | 'createSchedule'>;
  readonly clock: Clock;
}

/** Time for which an answer waits for the leader of the catalog, in ms. */
const catalogMsMax = 500;
/** Before an append, it waits this many times as long, as long as the catalog has a leader. */
const waitsMax = 20;
/** Number of missing logs per answer whose errors name similar logs. Finding those takes time. */
const explainedMax = 10;

const nowhere: LogLocation = { nodes: [], leader: undefined, term: 0 };

/**
 * Finds many logs at once, from what this node knows. It opens no replica and waits for no
 * election, so that one log does not hold up the others.
 *
 * @param isForAppend whether the caller is about to append. Then nodes are chosen for logs that
 * have none, in few transactions for all of them
 * @returns for each name, where the log is, or why the caller cannot use it
 * @throws ApiError `UNIMPLEMENTED` until every node knows more than one log
 */
export async function locateLogs(
  names: readonly string[],
  caller: Caller,
  { isForAppend }: { readonly isForAppend: boolean },
  components: LogLocationsComponents,
): Promise<readonly (LogLocation | ApiError)[]> {
  const search = new Search(components.logs, caller, isForAppend, components);
  const locations: Promise<LogLocation | ApiError>[] = [];
  const pace = new Pace({ clock: components.clock }, logsPerTurn);
  for (const name of names) {
    if (!pace.tryNext()) await pace.next();
    const location = withCatalog(() => search.locate(name), name).catch((error: unknown) =>
      refusal(components.router.appendError(error, name, caller)),
    );
    // Avoid an unhandled rejection: a defect is thrown below.
    location.catch(() => {});
    locations.push(location);
  }
  return await Promise.all(locations);
}

/** The search for the logs of one answer. */
class Search {
  readonly #logs: Logs;
  readonly #caller: Caller;
  readonly #isForAppend: boolean;
  readonly #with: LogLocationsComponents;
  /** Resolves when this node's copy of the catalog has every change from before the search. */
  #isCurrent: Promise<unknown> | undefined;
  /** For each partitioned log, the number of partitions that the caller may locate. */
  readonly #locatable = new Map<string, Promise<number>>();
  #missing = 0;

  constructor(logs: Logs, caller: Caller, isForAppend: boolean, components: LogLocationsComponents) {
    this.#logs = logs;
    this.#caller = caller;
    this.#isForAppend = isForAppend;
    this.#with = components;
  }

  /** @throws ApiError if the caller cannot use the log; errors of the catalog */
  async locate(given: string): Promise<LogLocation> {
    const name = requireLogName(given);
    const isForAppend = this.#isForAppend;
    const { mayUse } = this.#caller;
    if (!mayUse(name, locatingActions) && (isForAppend || !(await this.#isOfUsableLog(name)))) {
      await refusePartitioned(name, this.#caller, this.#logs.catalog);
      new Permissions(this.#caller).requireUser(name, isForAppend ? 'produce' : 'consume');
    }
    const entry = (await this.#find(name)) ?? (await this.#with.router.createSchedule(name, this.#caller));
    if (entry !== undefined && entry.log.state !== 'created') return this.#locationOf(entry);
    if (entry === undefined && !this.#with.router.wouldCreate(name, this.#caller)) throw await this.#missingLog(name);
    const reserved = entry === undefined && (await reservedName(scheduleTargetOf(name) ?? name, this.#logs.catalog));
    if (reserved) throw reserved;
    // Nothing was appended yet. Without the permission, the append itself is refused.
    if (!isForAppend || !mayUse(name, ['produce'])) return nowhere;
    const { catalog } = this.#logs;
    const activate = async (): Promise<CatalogEntry> => {
      const { id } = entry?.log ?? (await this.#create(name));
      return await catalog.activate(id);
    };
    return this.#locationOf(await this.#soon(activate));
  }

  async #create(name: string): Promise<CatalogLog> {
    const { catalog } = this.#logs;
    const target = scheduleTargetOf(name);
    const created = await catalog.create(target ?? name, {});
    return target === undefined ? created : await catalog.openSchedule(created.id);
  }

  /**
   * A permission for one partition lets the caller locate all. The SDK locates partitions before it
   * needs them, so a denial would put reads that it never tried into the audit log.
   */
  async #isOfUsableLog(name: string): Promise<boolean> {
    const place = parsePartition(name);
    if (place === undefined) return false;
    const count = this.#locatable.get(place.name) ?? this.#countLocatable(place.name);
    this.#locatable.set(place.name, count);
    return place.index < (await count);
  }

  async #countLocatable(name: string): Promise<number> {
    const log = await this.#logs.catalog.partitioned.find(name);
    return log !== undefined && new Permissions(this.#caller).may('any', log) ? log.count : 0;
  }

  async #find(name: string): Promise<CatalogEntry | undefined> {
    const { catalog } = this.#logs;
    const known = await catalog.find(name);
    // Only the current catalog can tell that a log does not exist, or that it is still empty.
    if (known?.log.state === 'active') return known;
    this.#isCurrent ??= this.#soon(() => catalog.find(name, { isCurrent: true }));
    await this.#isCurrent;
    return await catalog.find(name);
  }

  #locationOf(entry: CatalogEntry): LogLocation {
    const stored = entry.replicas.filter(({ state }) => state === 'wanted' || state === 'leaving');
    const nodes = stored.map(({ node }) => node);
    const group = groupOf(entry);
    const member = this.#logs.replicas.openReplicaOf(entry.log)?.member;
    // A new replica knows no leader yet. The first founder is about to lead.
    const isUnknown = member === undefined || member.appliedIndex === 0;
    if (isUnknown) return { nodes, group, leader: preferredLeader(entry)?.node, term: 0 };
    const { leader, status } = member;
    return { nodes, group, leader: leader === null ? undefined : nodeOf(leader), term: status.term };
  }

  async #missingLog(name: string): Promise<ApiError> {
    this.#missing += 1;
    if (this.#missing <= explainedMax) return await missingLog(name, this.#caller, this.#logs.catalog);
    return new ApiError('LOG_NOT_FOUND', `there is no log "${name}"`, { metadata: { log: name } });
  }

  /**
   * Waits for the leader of the catalog, but not for long: the other logs wait for this one. Before
   * an append, a catalog that is only slow gets more time. Otherwise the client would ask another
   * node to place the same logs, or begin at a node that does not lead them.
   */
  async #soon<T>(work: () => Promise<T>): Promise<T> {
    let timer: Timer | undefined;
    const late = new Promise<never>((_, reject) => {
      const wait = (waits: number): void => {
        timer = this.#with.clock.after(catalogMsMax, () => {
          if (this.#isForAppend && this.#logs.hasCatalogLeader === true && waits < waitsMax) wait(waits + 1);
          else reject(new ApiError('NO_LEADER', 'the catalog of logs does not answer: try again'));
        });
      };
      wait(1);
    });
    try {
      return await Promise.race([work(), late]);
    } finally {
      timer?.cancel();
    }
  }
}

/** @throws the error itself if it is a defect */
function refusal(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  throw error;
}

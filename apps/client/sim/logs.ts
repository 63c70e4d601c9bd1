import { ApiError } from '@commitlog/api/client';
import type { World } from '@commitlog/simulation/cluster';
import { CommitlogError } from '../src/errors.js';
import type { History } from './history.js';
import { fieldsOf } from './lanes/workload.js';
import { LogModel, type Place } from './log-model.js';
import type { Plan } from './plan.js';
import type { StoreModel } from './store-model.js';

export interface LogsComponents {
  readonly world: World<Plan>;
  readonly history: History;
  readonly store: StoreModel;
}

/** Where to begin to read a log, as the agent asks. */
type From = 'start' | 'end' | { readonly time: number } | { readonly offset: number };

/** The logs of the cluster: what they hold, and their entries in the catalog. */
export class Logs {
  /** The names of the logs that were deleted. */
  readonly deleted: Set<string> = new Set();
  readonly #with: LogsComponents;
  readonly #byName: Map<string, LogModel> = new Map();
  #created = 0;

  constructor(components: LogsComponents) {
    this.#with = components;
  }

  get all(): readonly LogModel[] {
    return [...this.#byName.values()];
  }

  /** @throws CommitlogError `LOG_NOT_FOUND` */
  get(name: string): LogModel {
    const log = this.#byName.get(name);
    if (log === undefined) throw new CommitlogError('LOG_NOT_FOUND', `there is no log "${name}"`);
    return log;
  }

  create(name: string, deadLettersOf?: string, place?: Place): LogModel {
    this.#created += 1;
    const log = new LogModel({ id: `id${this.#created}`, name, deadLettersOf }, this.#with.world);
    this.#byName.set(name, log);
    log.place = place;
    this.#with.history.created(log);
    this.describe(log);
    return log;
  }

  delete(log: LogModel): void {
    log.delete();
    this.deleted.add(log.name);
    this.#byName.delete(log.name);
    this.describe(log);
    this.#with.history.keys.deleted(log.id);
    this.#with.history.letters.deleted(log.id);
    for (const letters of this.all) if (letters.deadLettersOf === log.id) this.delete(letters);
  }

  /** Appends a batch of records that say where they are. @param keys see `keyless` */
  write(log: LogModel, keys: readonly string[] = [`${log.end % 3}`]): void {
    log.append(keys.map((key, at) => ({ value: Buffer.from(`${log.id}#${log.end + at}`), ...fieldsOf(key) })));
  }

  trim(log: LogModel, start: number): void {
    log.trim(start);
    this.#with.history.trimmed(log.id, log.start);
  }

  /** Removes about half of the records, but not the last one. */
  compact(log: LogModel): void {
    for (let offset = log.start; offset < log.end - 1; offset += 1) {
      if (this.#with.world.random.chance(0.5)) continue;
      log.removed.add(offset);
      this.#with.history.removed(log.id, offset);
    }
  }

  /**
   * Returns the first offset that a reader gets, for a coordinator.
   *
   * @throws ApiError `LOG_NOT_FOUND`
   */
  async find(
    name: string,
    from: From,
    id: string | undefined,
  ): Promise<{ readonly offset: number; readonly endOffset: number }> {
    const { world } = this.#with;
    // The leader of a partition may be slow, so that a group learns of its successor first.
    const isSlow = !world.isHealed && this.#byName.get(name)?.place !== undefined && world.random.chance(0.2);
    await world.wait(isSlow ? 4000 : world.plan.networkMsMax);
    const log = this.#byName.get(name);
    if (log === undefined || log.id !== id) throw new ApiError('LOG_NOT_FOUND', `there is no log "${name}"`);
    const { start, end } = log;
    const wanted = from === 'end' ? end : typeof from === 'object' && 'offset' in from ? from.offset : start;
    return { offset: Math.min(Math.max(wanted, start), end), endOffset: end };
  }

  /** Writes the log's entry in the catalog, as the agent does. */
  describe({ id, name, deadLettersOf, isDeleted, place: partition }: LogModel): void {
    const state = isDeleted ? 'deleted' : 'active';
    const settings = { replicas: 3, retention: {} };
    const entry = {
      name,
      group: id,
      settings,
      state,
      deadLettersOf,
      partition,
      createdMs: this.#with.world.clock.wallMs(),
    };
    const value = Buffer.from(JSON.stringify(entry));
    this.#with.store.transact({ do: [{ kind: 'put', key: `logs/${id}`, value }] });
  }
}

import { CatalogError, notFound } from '../../src/records/catalog-error.js';
import type {
  Catalog,
  CatalogEntry,
  CatalogLog,
  LogSettings,
  LogStream,
  OpenedLog,
} from '../../src/records/catalog-types.js';

/** A catalog in memory. Each log that gets an append is stored on the same nodes. */
export class MemoryCatalog implements Catalog {
  /** It has no partitioned logs. */
  readonly partitioned = { find: async () => undefined } as unknown as Catalog['partitioned'];
  /** It restores nothing. */
  readonly restores = {} as Catalog['restores'];
  readonly #logs: CatalogLog[] = [];
  readonly #nodes: readonly string[];

  constructor(nodes: readonly string[]) {
    this.#nodes = nodes;
  }

  async find(name: string): Promise<CatalogEntry | undefined> {
    const log = this.#logs.find((each) => each.name === name && each.state !== 'deleted');
    return log === undefined ? undefined : this.#entryOf(log);
  }

  async findById(id: string): Promise<CatalogEntry | undefined> {
    const log = this.#logs.find((each) => each.id === id);
    return log && this.#entryOf(log);
  }

  async findForks(): Promise<readonly CatalogLog[]> {
    return [];
  }

  recent(): CatalogLog | undefined {
    return undefined;
  }

  async isNamed({ id, name }: CatalogLog): Promise<boolean> {
    return (await this.find(name))?.log.id === id;
  }

  async openSchedule(scheduleOf: string): Promise<CatalogLog> {
    const { name, settings } = (await this.findById(scheduleOf))!.log;
    return this.#replace(await this.create(`${name}..schedule`, settings), { scheduleOf });
  }

  async openDeadLetters(deadLettersOf: string): Promise<CatalogLog> {
    const { name, settings } = (await this.findById(deadLettersOf))!.log;
    return this.#replace(await this.create(`${name}.dead`, settings), { deadLettersOf });
  }

  async findDeadLetters(sourceId: string): Promise<readonly CatalogLog[]> {
    return (await this.list()).logs.filter(({ deadLettersOf }) => deadLettersOf === sourceId);
  }

  async openStream(name: string, stream: LogStream): Promise<OpenedLog> {
    const entry = await this.find(name);
    if (entry !== undefined) return { entry, isNew: false };
    return { entry: this.#entryOf(this.#replace(await this.create(name, {}), { stream })), isNew: true };
  }

  async showStream(id: string): Promise<void> {
    const { log } = (await this.findById(id))!;
    this.#replace(log, { stream: { ...log.stream!, hasContent: false } });
  }

  async list({ prefix = '', after = '', limit = 100, isDeleted = false }: Parameters<Catalog['list']>[0] = {}) {
    const all = this.#logs
      .filter(({ name, state }) => name.startsWith(prefix) && name > after && (state === 'deleted') === isDeleted)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    return { logs: all.slice(0, limit), hasMore: all.length > limit };
  }

  async create(name: string, { replicas = 3, retention = {} }: Partial<LogSettings>): Promise<CatalogLog> {
    const entry = await this.find(name);
    if (entry !== undefined) {
      if (entry.log.settings.replicas === replicas) return entry.log;
      throw new CatalogError('exists', `there is a log "${name}" with other settings`);
    }
    const id = `id${this.#logs.length}`;
    const log = { id, name, group: id, settings: { replicas, retention }, state: 'created', createdMs: 1 } as const;
    this.#logs.push(log);
    return log;
  }

  async revision(): Promise<number> {
    return 0;
  }

  async change(name: string, settings: Partial<LogSettings>): Promise<CatalogLog> {
    const log = await this.#named(name);
    return this.#replace(log, { settings: { ...log.settings, ...settings } });
  }

  async delete(name: string): Promise<CatalogLog> {
    return this.#replace(await this.#named(name), { state: 'deleted', deletedMs: this.#logs.length });
  }

  async undelete(id: string, as?: string): Promise<CatalogLog> {
    const log = this.#logs.find((each) => each.id === id)!;
    return this.#replace(log, { state: 'active', ...(as !== undefined && { name: as }) });
  }

  async purge({ id }: Pick<CatalogLog, 'id'>): Promise<CatalogLog> {
    return this.#replace(this.#logs.find((each) => each.id === id)!, { state: 'purged' });
  }

  async activate(id: string): Promise<CatalogEntry> {
    return this.#entryOf(this.#replace(this.#logs.find((each) => each.id === id)!, { state: 'active' }));
  }

  async *entries(): AsyncGenerator<CatalogEntry> {
    for (const log of this.#logs) yield this.#entryOf(log);
  }

  async *watch(): AsyncGenerator<CatalogEntry> {}

  async #named(name: string): Promise<CatalogLog> {
    const entry = await this.find(name);
    if (entry === undefined) throw notFound(`"${name}"`);
    return entry.log;
  }

  #replace(log: CatalogLog, change: Partial<CatalogLog>): CatalogLog {
    const changed = { ...log, ...change };
    this.#logs[this.#logs.findIndex(({ id }) => id === log.id)] = changed;
    return changed;
  }

  #entryOf(log: CatalogLog): CatalogEntry {
    const nodes = log.state === 'created' ? [] : this.#nodes;
    return { log, replicas: nodes.map((node) => ({ log: log.id, id: `r-${node}`, node, state: 'wanted' })) };
  }
}

import { ApiError, logsV1 } from '@commitlog/api';
import { CatalogError, type CatalogLog } from '@commitlog/catalog';
import { readEntry } from '@commitlog/catalog/test/internals.js';
import { KvError } from '@commitlog/kv';
import {
  type CallerComponents,
  ConditionalAppender,
  LogReader,
  Producer,
  Requester,
} from '@commitlog/replicated-log/conformance';
import { sleep } from '@commitlog/runtime';
import type { Sometimes } from '@commitlog/simulation';
import { describe, type NoAnswer, type World } from '@commitlog/simulation/cluster';
import { checkDeleted, probeAppend, reachesReplica } from './deleted-log.js';
import { type KnownLog, patienceMs } from './known-log.js';
import type { SimulatedNode } from './node.js';
import { contextOf, type NodeService } from './node-service.js';
import type { Plan } from './plan.js';
import { StreamWriter } from './stream-writer.js';

export interface LogUserComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  /** The running nodes, any of which answers. */
  readonly nodes: () => readonly SimulatedNode[];
  /** Keeps the next changes of the catalog from a node. */
  readonly cutFromCatalog: (node: string) => void;
}

type Logs = NodeService['node']['logsService'];

interface Client {
  readonly isDone: boolean;
  run(): Promise<void>;
}

/** Maximum time until a log is created, in ms. */
const createdWithinMs = 10_000;
/** The same until its limit of retention is lifted. */
const liftedWithinMs = 10_000;
/**
 * The same between two of its changes. Some changes follow at once, while the cluster still carries
 * out the last one.
 */
const changedWithinMs = [1500, 30_000, 30_000];
/**
 * A request whose node has ended may still take effect. After this time, none can arrive any more.
 */
const doubtMs = 15_000;

/**
 * Creates a log, uses it, and changes, deletes and undeletes it. Only this user changes the log, so
 * the catalog must always describe it as this user expects.
 */
export class LogUser {
  readonly log: KnownLog;
  readonly #with: LogUserComponents;
  readonly #clients: readonly Client[];
  /** Whether the log stays deleted at the end. */
  readonly #isGivenUp: boolean;
  /** The ids of the logs that have taken a name of this one. They are never used. */
  readonly #others: string[] = [];
  /** Set while the log is certainly deleted. Each deletion has another object. */
  #deletion: object | undefined;
  /** Whether an answer has promised that the last deletion is sealed. */
  #isSealed = false;
  #isDoubtful = false;
  #isOver = false;

  constructor(log: KnownLog, components: LogUserComponents) {
    const { sometimes } = components;
    const { random, plan } = log.world;
    const declared = sometimes.counts();
    const ofClients: CallerComponents = {
      ...{ world: log.world, history: log.history },
      // The clients report more states than this simulation has to reach. Those are about the
      // member that they have chosen.
      sometimes: {
        reached: (state) => {
          if (log.isDirect && state in declared) sometimes.reached(state);
        },
      },
      get members() {
        return log.members;
      },
    };
    this.log = log;
    this.#with = components;
    this.#isGivenUp = random.chance(0.5);
    // Some logs exist only in the catalog.
    this.#clients = random.chance(0.1)
      ? []
      : [
          new Producer('p', ofClients),
          new LogReader(ofClients),
          ...(random.chance(0.3) ? [new ConditionalAppender('c', ofClients)] : []),
          ...(!log.isDirect && random.chance(0.5) ? [new StreamWriter(log)] : []),
          ...(plan.http === 'none' ? [] : [new Requester('h', ofClients)]),
        ];
  }

  /** The ids of all logs that this user has created. */
  get ids(): readonly string[] {
    const { created } = this.log;
    return [...(created === undefined ? [] : [created.id]), ...this.#others];
  }

  /** Whether the log is as it should be at the end, and its clients have all answers. */
  get isDone(): boolean {
    return this.#isOver && (this.log.expected !== 'kept' || this.#clients.every(({ isDone }) => isDone));
  }

  async run(): Promise<void> {
    const { log } = this;
    const { world } = this.#with;
    await world.pause(createdWithinMs);
    await this.#create();
    if (this.#clients.length > 0) await this.#found();
    if (log.created!.settings.retention.maxAgeMs !== undefined) await this.#liftLimit();
    for (const client of this.#clients) {
      client.run().catch((error: unknown) => log.world.violated('no exception', describe(error)));
    }
    while (!world.isHealed && log.expected !== 'purged') {
      await world.pause(log.world.random.pick(changedWithinMs));
      if (!world.isHealed) await this.#change();
    }
    if (log.expected === 'deleted' && !this.#isGivenUp) await this.#undelete();
    this.#isOver = true;
  }

  /** A node that has just started must not append to a log that was deleted before. */
  async checkStarted(node: SimulatedNode): Promise<void> {
    const { world } = this.log;
    const deletion = this.#deletion;
    if (deletion === undefined || !(await reachesReplica(this.log, node)) || this.#deletion !== deletion) return;
    world.violated('changes last', `${node.node} accepts appends after its start, although the log is deleted`);
  }

  async #create(): Promise<void> {
    const { log } = this;
    const replicas = log.world.random.pick(this.#with.world.plan.replicas);
    const retention = log.world.random.chance(0.5) ? { maxAgeMs: 1n } : {};
    log.created = await this.#make(
      (found) => found !== undefined,
      (logs) =>
        logs.createLog(logsV1.CreateLogRequest.fromPartial({ log: log.name, replicas, retention }), contextOf()),
    );
    log.expected = 'kept';
    if (this.#isDoubtful) await this.#pass(doubtMs);
  }

  /** The first requests reach several nodes at the same time. Only one may choose the replicas. */
  async #found(): Promise<void> {
    const request = () => probeAppend(this.log.name, this.log.anyNode());
    await Promise.all([request(), request(), request()]);
  }

  /** The clients begin afterwards. So all records must stay, also if a node keeps the limit. */
  async #liftLimit(): Promise<void> {
    const { world, sometimes } = this.#with;
    await world.pause(liftedWithinMs);
    this.#maybeCutLeader();
    await this.#make(
      (found) => found?.settings.retention.maxAgeMs === undefined,
      (logs) => logs.changeLog(logsV1.ChangeLogRequest.fromPartial({ log: this.log.name, retention: {} }), contextOf()),
    );
    sometimes.reached('a limit of retention was lifted');
  }

  #maybeCutLeader(): void {
    const leader = this.log.members.find(({ isLeader }) => isLeader);
    if (leader !== undefined && this.log.world.random.chance(0.5)) this.#with.cutFromCatalog(leader.node);
  }

  async #change(): Promise<void> {
    const { log } = this;
    if (log.expected === 'deleted') await this.#undelete();
    else if (log.world.random.chance(0.5)) await this.#delete();
    else await this.#resize();
  }

  async #resize(): Promise<void> {
    const { log } = this;
    const replicas = log.world.random.pick(this.#with.world.plan.replicas);
    await this.#make(
      (found) => found?.settings.replicas === replicas,
      (logs) => logs.changeLog(logsV1.ChangeLogRequest.fromPartial({ log: log.name, replicas }), contextOf()),
    );
    this.#with.sometimes.reached('a log got another number of replicas');
  }

  async #delete(): Promise<void> {
    const { log } = this;
    log.deletedMs = log.world.clock.wallMs();
    log.expected = 'deleted';
    this.#isSealed = false;
    this.#maybeCutLeader();
    await this.#make(
      (found) => found === undefined || found.state === 'deleted' || found.state === 'purged',
      async (logs) => {
        const { isPending = false } = await logs.deleteLog({ log: log.name }, contextOf());
        if (isPending) this.#with.sometimes.reached('a log was deleted without its seal');
        this.#isSealed = !isPending;
      },
    );
    this.#deletion = {};
    this.#checkSealed(log.name);
    this.#with.sometimes.reached('a log was deleted');
    if (log.isDirect && log.world.random.chance(0.8)) await this.#takeName();
  }

  /** Runs in the background, so that the next change can follow at once. */
  #checkSealed(name: string): void {
    const deletion = this.#deletion;
    if (this.#isSealed) void checkDeleted(this.log, name, this.#with.nodes(), () => this.#deletion === deletion);
  }

  /** Another log gets the name, so that this one comes back under another name. */
  async #takeName(): Promise<void> {
    const { name } = this.log;
    this.log.hasLostName = true;
    for (let isForced = false; ;) {
      const request = logsV1.CreateLogRequest.fromPartial({ log: name, force: isForced });
      const answer = await this.#ask(async ({ node }) => (await node.logsService.createLog(request, contextOf())).log!);
      if (typeof answer === 'object' && 'id' in answer) {
        this.#others.push(answer.id);
        this.#isSealed ||= !isForced;
        this.#checkSealed(name);
        return await this.#trimOther();
      }
      if (isApiError(answer) && answer.code === 'DELETION_PENDING') isForced ||= this.log.world.random.chance(0.5);
      await this.#with.world.wait(200);
    }
  }

  /** The other log is empty, so each node must refuse a trim, also if it does not know that log. */
  async #trimOther(): Promise<void> {
    const { name, world } = this.log;
    const trims = this.#with.nodes().map(async (node) => {
      const trimmed = node.channel
        .client(logsV1.LogsDefinition)
        .trimLog({ log: name, beforeOffset: 1n }, { timeoutMs: patienceMs });
      if (!isApiError(await trimmed.catch((error: unknown) => error)))
        world.violated('nothing lost', `${node.node} trimmed it for another log`);
    });
    await Promise.all(trims);
  }

  async #undelete(): Promise<void> {
    const { log } = this;
    const { id } = log.created!;
    let newName = '';
    this.#deletion = undefined;
    const found = await this.#make(
      (entry) => entry === undefined || entry.state !== 'deleted',
      async (logs) => {
        try {
          await logs.undeleteLog({ log: log.name, newName }, contextOf());
        } catch (error) {
          if (isApiError(error) && error.code === 'LOG_EXISTS') newName = `${log.name}-${id.slice(0, 8)}`;
          throw error;
        }
      },
    );
    if (found === undefined || found.state === 'purged') {
      if (!log.mayBePurged) log.world.violated('no log is forgotten', 'it was purged before a day had passed');
      log.expected = 'purged';
      return;
    }
    this.#with.sometimes.reached(`a log was undeleted${found.name === log.name ? '' : ' under another name'}`);
    if (found.name !== log.name) this.#checkSealed(log.name);
    log.name = found.name;
    log.expected = 'kept';
  }

  /**
   * Makes a change. Without a clear answer, reads the catalog, and repeats the change if it has had
   * no effect.
   *
   * @returns the log afterwards
   */
  async #make(
    isMade: (found: CatalogLog | undefined) => boolean,
    change: (logs: Logs) => unknown,
  ): Promise<CatalogLog | undefined> {
    for (let isAnswered = false; ;) {
      const found = await this.#read();
      if (isMade(found)) return found;
      if (isAnswered) this.log.world.violated('changes last', `the catalog has ${JSON.stringify(found)}`);
      const answer = await this.#ask(async ({ node }) => {
        await change(node.logsService);
        return 'made' as const;
      });
      isAnswered = answer === 'made';
      if (!isAnswered) this.#isDoubtful = true;
      await this.#with.world.wait(200);
    }
  }

  /** Reads the log with every change that was answered before. */
  async #read(): Promise<CatalogLog | undefined> {
    const { name, created } = this.log;
    for (;;) {
      const answer = await this.#ask(async ({ logs, system }) => {
        const entry =
          created === undefined
            ? await logs.catalog.find(name, { isCurrent: true })
            : await readEntry(system.store, created.id, { isCurrent: true });
        return { log: entry?.log };
      });
      if (typeof answer === 'object' && 'log' in answer) return answer.log;
      await this.#with.world.wait(500);
    }
  }

  /** Asks any node. */
  async #ask<T>(call: (service: NodeService) => Promise<T>): Promise<T | Error | NoAnswer> {
    const nodes = this.#with.nodes();
    if (nodes.length === 0) return 'given up';
    return await this.log.world.random
      .pick(nodes)
      .ask(call, (error): error is Error => [ApiError, KvError, CatalogError].some((type) => error instanceof type));
  }

  #pass(ms: number): Promise<void> {
    return sleep(ms, this.#with.world.clock);
  }
}

function isApiError(error: unknown): error is ApiError {
  return error instanceof ApiError;
}

import type { CatalogEntry } from '@commitlog/catalog';
import { memberOf, preferredLeader, prefixes } from '@commitlog/catalog';
import { balancingMoves, CopyLimit, entryOf, leaderChanges, readEntry } from '@commitlog/catalog/test/internals.js';
import { storageIdIn, systemId } from '@commitlog/cluster';
import { KvError } from '@commitlog/kv';
import { memberId, membersOf, type RaftGroup, storageOf } from '@commitlog/raft';
import { Violation, type World } from '@commitlog/simulation/cluster';
import type { Fleet } from './fleet.js';
import type { LogUser } from './log-user.js';
import type { SimulatedNode } from './node.js';
import { logsPath } from './node-service.js';
import { misplaced } from './placement-rules.js';
import type { Plan } from './plan.js';

export interface ChecksComponents {
  readonly world: World<Plan>;
  readonly fleet: Fleet;
  readonly users: readonly LogUser[];
  /** Restarts nodes that fail because of an earlier fault. */
  readonly restart: () => Promise<void>;
}

/** Time within which a call must be answered in a cluster without faults, in ms. */
const answeredWithinMs = 60_000;
/** Maximum number of problems that a violation names. */
const namedMax = 5;

/** What must be true at the end, when the cluster had time without faults. */
export class Checks {
  readonly #with: ChecksComponents;

  constructor(components: ChecksComponents) {
    this.#with = components;
  }

  /** Lets time pass until a call has ended. */
  async ended<T>(call: Promise<T>): Promise<T> {
    let isOver = false;
    const settle = (): void => {
      isOver = true;
    };
    call.then(settle, settle);
    if (await this.#with.world.until(() => isOver, answeredWithinMs)) return await call;
    throw new Violation('every call is answered', this.#with.fleet.describe());
  }

  /** Lets time pass until a check finds no problem. @throws Violation with the last problems */
  async until(invariant: string, withinMs: number, find: () => Promise<readonly string[]>): Promise<void> {
    const { world, fleet, restart } = this.#with;
    const endMs = world.nowMs + withinMs;
    for (;;) {
      await restart();
      const problems = await this.ended(find().catch(problemOf));
      if (problems.length === 0) return;
      if (world.nowMs >= endMs) {
        const named = problems.slice(0, namedMax).join('; ');
        throw new Violation(invariant, `${problems.length} problems: ${named}. Nodes: ${fleet.describe()}`);
      }
      await world.pass(1000);
    }
  }

  /** The catalog has the expected logs and no others, and everything is where it should be. */
  async rest(): Promise<readonly string[]> {
    const entries = await this.#entries();
    return [
      ...this.#wrongLogs(entries),
      ...this.#wrongGroups(),
      ...entries.flatMap((entry) => this.#wrongPlaces(entry)),
      ...this.#wrongInCarriers(entries),
      ...this.#unbalanced(entries),
      ...(await this.#wrongDirectories(entries)),
    ];
  }

  /** Reads each log that must exist on all of its replicas. */
  async readEverything(): Promise<void> {
    const entries = new Map((await this.ended(this.#entries())).map((entry) => [entry.log.id, entry]));
    for (const { log } of this.#with.users) {
      if (log.expected !== 'kept') continue;
      const entry = entries.get(log.created!.id)!;
      for (const { node } of (entries.get(entry.log.carrier ?? '') ?? entry).replicas) {
        const replica = this.#with.fleet.find(node)?.service?.logs.replicas.openReplicaOf(log.created!);
        // A replica may stay on a dead node if there is no other one for it.
        if (replica === undefined) continue;
        const read = async (): Promise<void> => {
          for await (const { bytes } of replica.read({ from: 'start', linearizable: true })) {
            log.history.read(node, bytes);
          }
        };
        await this.ended(read());
        // The history accepts that records before the start are missing.
        if (replica.firstOffset > 0) log.world.violated('nothing lost', `${node} starts at ${replica.firstOffset}`);
      }
      log.history.requireAll();
      log.history.requireOrder();
      log.history.requireEnds();
    }
    await this.#with.world.pass(0);
  }

  /** All logs in the catalog, with every change that was answered before. */
  async #entries(): Promise<readonly CatalogEntry[]> {
    const { service } = this.#with.fleet.members[0]!;
    const { store } = service!.system;
    const page = await store.range({ prefix: prefixes.logs });
    const entries: CatalogEntry[] = [];
    for (const { key } of page.entries) {
      const entry = await readEntry(store, key.slice(prefixes.logs.length), { isCurrent: false });
      if (entry !== undefined) entries.push(entryOf(entry));
    }
    return entries;
  }

  /** Logs that were forgotten, or that have appeared by themselves. */
  #wrongLogs(entries: readonly CatalogEntry[]): readonly string[] {
    const { users } = this.#with;
    const found = new Map(entries.map(({ log }) => [log.id, log]));
    const known = new Set(users.flatMap(({ ids }) => ids));
    const unknown = entries.filter(({ log }) => !known.has(log.id) && !log.isCarrier);
    const problems = unknown.map(({ log }) => `log "${log.name}" has appeared`);
    for (const { log } of users) {
      const { name, state } = found.get(log.created!.id) ?? { name: log.name, state: 'forgotten' };
      // The data on dead nodes stays until these are removed.
      const isGone = state === 'forgotten' || state === 'purged';
      const isRight = {
        new: false,
        kept: name === log.name && (state === 'active' || state === 'created'),
        deleted: state === 'deleted' || (isGone && log.mayBePurged),
        purged: isGone,
      };
      if (!isRight[log.expected]) problems.push(`log "${log.name}" is ${state} as "${name}", not ${log.expected}`);
    }
    return problems;
  }

  /** The members of `default` and `system`. */
  #wrongGroups(): readonly string[] {
    const { fleet, world } = this.#with;
    const odd = fleet.expected.length - (fleet.expected.length % 2 === 0 ? 1 : 0);
    const votersMin = Math.min(world.plan.targetVoters, odd);
    return (['default', systemId] as const).flatMap((id) => {
      // With their present disks.
      const expected = fleet.expected.map(({ node, storageIds }) => memberId(node, storageIdIn(id, storageIds!)));
      const { configuration } = this.#leaderOf(id)?.status.configuration ?? {};
      if (configuration === undefined) return [`group ${id} has no leader`];
      const members = membersOf(configuration);
      const { voters, outgoing } = configuration;
      const absent = expected.filter((member) => !members.has(member));
      if (absent.length > 0) return [`${absent} are no members of ${id}`];
      const isWhole = voters.length >= votersMin && outgoing.length === 0;
      // A dead member votes as long as no other one can take its place.
      const hasDead = !voters.every((voter) => expected.includes(voter));
      const hasOther = !expected.every((member) => voters.includes(member));
      return isWhole && !(hasDead && hasOther) ? [] : [`${voters} vote in ${id}`];
    });
  }

  /** The replicas of a log are where they should be, and its group has exactly these members. */
  #wrongPlaces(entry: CatalogEntry): readonly string[] {
    const { log } = entry;
    if (log.founders === undefined) return [];
    const { states, zones } = this.#with.fleet;
    const wrong = misplaced(entry, states, zones) ?? this.#wrongOnNodes(entry) ?? this.#wrongInGroup(entry);
    return wrong === undefined ? [] : [`log "${log.name}": ${wrong}`];
  }

  #wrongOnNodes({ log, replicas }: CatalogEntry): string | undefined {
    const isStored = (name: string): boolean => replicas.some(({ node }) => node === name);
    const nodes = this.#with.fleet.expected.filter(({ node }) => isStored(node));
    if (log.state === 'purged') return nodes.length > 0 ? `${namesOf(nodes)} still store it` : undefined;
    const closed = nodes.filter(({ service }) => service?.host.groups.get(log.group)?.state !== 'running');
    return closed.length > 0 ? `it does not run on ${namesOf(closed)}` : undefined;
  }

  #wrongInGroup(entry: CatalogEntry): string | undefined {
    const { fleet, world } = this.#with;
    const { log, replicas } = entry;
    if (log.state === 'purged') return undefined;
    const leader = this.#leaderOf(log.group);
    if (leader === undefined) return 'it has no leader';
    const { voters, outgoing, learners } = leader.status.configuration.configuration;
    const wanted = replicas.filter(({ state }) => state === 'wanted').map(memberOf);
    const isSame = wanted.length === voters.length && wanted.every((member) => voters.includes(member));
    if (!isSame || outgoing.length > 0 || learners.length > 0) {
      return `${voters} vote, ${learners} learn, ${wanted} are wanted`;
    }
    const preferred = preferredLeader(entry);
    if (!world.plan.awaitsLeaders || preferred === undefined || memberOf(preferred) === leader.self) return undefined;
    const canLead = fleet.expected.some(({ node }) => node === preferred.node);
    return canLead ? `${leader.self} leads it instead of ${preferred.node}` : undefined;
  }

  /** Carriers store the small logs that the catalog assigns to them, and no others. */
  #wrongInCarriers(entries: readonly CatalogEntry[]): readonly string[] {
    const { fleet, users, world } = this.#with;
    const logs = new Map(entries.map(({ log }) => [log.id, log]));
    const problems = entries.flatMap(({ log }) => {
      const mustLeave = log.founders !== undefined || log.state === 'purged' || log.settings.replicas !== 3;
      return log.carrier !== undefined && mustLeave ? [`log "${log.name}" is still in a shared group`] : [];
    });
    for (const { node, service } of fleet.expected) {
      for (const [carrier, group] of service?.logs.replicas.groups() ?? []) {
        for (const id of carrier.isCarrier ? users.flatMap(({ ids }) => ids) : []) {
          const bytesMax = logs.get(id)?.carrier === carrier.id ? world.plan.smallBytesMax : 0;
          const { bytes = 0 } = group.carriedSize(id) ?? {};
          if (bytes > bytesMax) problems.push(`${node} has ${bytes} bytes of log ${id} in "${carrier.name}"`);
        }
      }
    }
    return problems;
  }

  #unbalanced(entries: readonly CatalogEntry[]): readonly string[] {
    const { fleet, world } = this.#with;
    const limit = new CopyLimit(entries, fleet.states);
    const moves = balancingMoves(entries, limit, fleet.zones).map(({ log, from, to }) => `${log}: ${from} to ${to}`);
    const leaders = world.plan.awaitsLeaders ? leaderChanges(entries, fleet.states).map(({ log }) => log) : [];
    return [
      ...(moves.length > 0 ? [`replicas should move: ${moves}`] : []),
      ...(leaders.length > 0 ? [`other replicas should lead ${leaders}`] : []),
    ];
  }

  /**
   * Each node stores and runs the replicas that the catalog has assigned to it, and nothing else. A
   * node that was removed keeps the directories of those that the catalog has forgotten.
   */
  async #wrongDirectories(entries: readonly CatalogEntry[]): Promise<readonly string[]> {
    const problems: string[] = [];
    for (const { node, disk, service, hasReturned } of this.#with.fleet.expected) {
      const stored = (await disk.files.list(logsPath)).filter((name) => name !== 'default');
      const assigned = entries.flatMap(({ replicas }) => replicas.filter((replica) => replica.node === node));
      const left = stored.filter((name) => !assigned.some(({ id }) => id === name));
      const missing = assigned.filter(({ id }) => !stored.includes(id));
      const open = [...(service?.host.groups.values() ?? [])].filter(({ self }) => left.includes(storageOf(self)));
      if (left.length > 0 && !hasReturned) problems.push(`${node} still stores ${left}`);
      if (open.length > 0) problems.push(`${node} still runs ${open.map(({ self }) => self)}`);
      if (missing.length > 0) problems.push(`${node} does not store ${missing.map(({ id }) => id)}`);
    }
    return problems;
  }

  #leaderOf(id: string): RaftGroup | undefined {
    const groups = this.#with.fleet.members.flatMap(({ service }) => service!.host.groups.get(id) ?? []);
    return groups.find(({ isLeader }) => isLeader);
  }
}

function namesOf(nodes: readonly SimulatedNode[]): string {
  return nodes.map(({ node }) => node).join(', ');
}

/** The store may have no leader for a while. */
function problemOf(error: unknown): readonly string[] {
  if (error instanceof KvError) return [error.message];
  throw error;
}

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Group, oddUpTo, tagNames } from '@commitlog/cluster';
import { type Logger, untilAborted } from '@commitlog/runtime';
import { freePorts } from '@commitlog/runtime/node';
import type { Agent } from '../agent.js';
import { type AgentSettings, createAgent } from './create-agent.js';

export interface TestClusterInit {
  /** Number of nodes. Default 3. */
  readonly nodes?: number;
  /** Settings of all nodes, in addition to those that make them a cluster in this process. */
  readonly settings?: AgentSettings;
  /**
   * Whether the nodes also listen for Kafka's clients, at `kafkaBrokers`. Default false. The first
   * use of a topic creates it: the settings `kafka.auto-create` and `kafka.partitions` change that.
   */
  readonly kafka?: boolean;
  /** Receives the logs of all nodes. By default they are discarded. */
  readonly logger?: Logger;
  /** How long the nodes may take to start, and to agree on a leader. Default 60,000. */
  readonly timeoutMs?: number;
}

/** Agents in this process, on loopback and without TLS, in a temporary directory. */
export interface TestCluster {
  /** The running agents, by node id. */
  readonly agents: ReadonlyMap<string, Agent>;
  /** The `host:port` of each running agent. */
  readonly addresses: readonly string[];
  /** The `host:port` of each running agent for Kafka's clients. Empty without `kafka`. */
  readonly kafkaBrokers: string[];
  /**
   * The leader, once all running members agree on it.
   *
   * @throws Error when they do not agree within `timeoutMs`
   */
  leader(): Promise<Agent>;
  /** Stops a node cleanly. Its directory and its address remain. */
  stopNode(node: string): Promise<void>;
  /** Starts a stopped node again, or a new one. The settings are added to those of all nodes. */
  startNode(node: string, settings?: AgentSettings): Promise<Agent>;
  /** Stops all nodes and removes the directory. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {} };
const timeoutMsDefault = 60_000;
const pollMs = 5;

/**
 * A cluster for tests: real agents, real files, real sockets. Resolves when all nodes serve, know
 * each other, and vote (an odd number of them, three at most; the others are learners). A
 * busy machine slows it down, but does not change its leaders.
 *
 * ```ts
 * const cluster = await createTestCluster({ nodes: 3 });
 * // … connect to cluster.addresses …
 * await cluster.stop();
 * ```
 *
 * @throws Error when that takes longer than `timeoutMs`: it names the nodes that are missing, and
 *   why
 */
export async function createTestCluster({
  nodes = 3,
  settings = {},
  kafka = false,
  logger = silent,
  timeoutMs = timeoutMsDefault,
}: TestClusterInit = {}): Promise<TestCluster> {
  requireRealTimers();
  const directory = await mkdtemp(join(tmpdir(), 'commitlog-cluster-'));
  const agents = new Map<string, Agent>();
  const ports = new Map<string, number>();
  const kafkaPorts = new Map<string, number>();
  const names = Array.from({ length: nodes }, (_, at) => `n${at + 1}`);
  /** The last warning or error that each node has logged. */
  const problems = new Map<string, string>();

  const startNode = async (node: string, own: AgentSettings = {}): Promise<Agent> => {
    if (!ports.has(node)) {
      const [port, kafkaPort] = await freePorts(kafka ? 2 : 1);
      ports.set(node, port!);
      if (kafkaPort !== undefined) kafkaPorts.set(node, kafkaPort);
    }
    const [first] = ports.keys();
    const how =
      node === first ? { bootstrap: true, 'bootstrap-wait': '0 s' } : { join: [`127.0.0.1:${ports.get(first!)}`] };
    problems.delete(node);
    const agent = createAgent(
      {
        'node-id': node,
        'data-dir': join(directory, node),
        listen: `127.0.0.1:${ports.get(node)}`,
        'admin-addr': '127.0.0.1:0',
        insecure: true,
        'gossip.profile': 'local',
        'voter.stable-for': '10 ms',
        // All nodes use one disk, so another leader would not be faster.
        'raft.disk-timeout': '1 min',
        ...(kafka && { 'kafka.listen': `127.0.0.1:${kafkaPorts.get(node)}`, 'kafka.auto-create': true }),
        ...how,
        ...settings,
        ...own,
      },
      {
        logger: noting(logger, (problem) => problems.set(node, problem)),
        // A test may stop the agent itself. `leader` must not wait for it then.
        onStopped: () => {
          if (agents.get(node) === agent) agents.delete(node);
        },
      },
    );
    const starting = agent.start();
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), timeoutMs);
    try {
      await untilAborted(starting, late.signal).finally(() => clearTimeout(timer));
    } catch (error) {
      await agent.stop();
      if (!late.signal.aborted) throw error;
      const why = problems.get(node) ?? 'it has logged no problem';
      throw new Error(`node ${node} did not start within ${timeoutMs} ms: ${why}`);
    }
    agents.set(node, agent);
    return agent;
  };
  const stopNode = async (node: string): Promise<void> => {
    const agent = agents.get(node);
    agents.delete(node);
    await agent?.stop();
  };
  const stop = async (): Promise<void> => {
    const running = [...agents.values()];
    agents.clear();
    await Promise.all(running.map((agent) => agent.stop({ isWholeCluster: true })));
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  };
  /** Waits until `find` finds something. `missing` says what is not yet so. */
  const until = async <T>(find: () => T | undefined, missing: () => string): Promise<T> => {
    const endMs = performance.now() + timeoutMs;
    for (;;) {
      const found = find();
      if (found !== undefined) return found;
      if (performance.now() > endMs) {
        const said = [...problems].map(([node, problem]) => `; ${node}: ${problem}`).join('');
        throw new Error(`${missing()} after ${timeoutMs} ms${said}`);
      }
      await sleep(pollMs);
    }
  };
  const leader = (): Promise<Agent> =>
    until(
      () => [...agents.values()].find((agent) => agent.node.log.member.isLeader && isFollowed(agent, agents.values())),
      () => `${[...agents.keys()].join(', ') || 'no nodes'} have no common leader`,
    );

  const cluster: TestCluster = {
    agents,
    leader,
    startNode,
    stopNode,
    stop,
    [Symbol.asyncDispose]: stop,
    get addresses() {
      return [...agents.values()].map(({ address }) => address);
    },
    get kafkaBrokers() {
      return [...agents.values()].flatMap(({ kafkaAddress }) => kafkaAddress ?? []);
    },
  };
  try {
    for (const name of names) await startNode(name);
    const voters = Math.min(oddUpTo(nodes), 3);
    const isBehind = ([, agent]: [string, Agent]): boolean =>
      [agent.node.log, agent.node.system.opened].some((group) => votersOf(group) < voters) ||
      agent.node.view.servers().servers.length !== nodes ||
      (kafka && agent.node.gossip.members().filter(({ tags }) => tags[tagNames.kafka]).length !== nodes);
    const behind = (): string[] => [...agents].filter(isBehind).map(([node]) => node);
    await leader();
    await until(
      () => (behind().length === 0 ? true : undefined),
      () => `${behind().join(', ')} do not know all ${nodes} nodes and ${voters} voters`,
    );
    return cluster;
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Passes everything on, and reports the message of each warning and error. */
function noting(logger: Logger, report: (problem: string) => void): Logger {
  return {
    debug: (fields, message) => logger.debug(fields, message),
    info: (fields, message) => logger.info(fields, message),
    warn: (fields, message) => {
      // Every node of such a cluster runs without TLS.
      if (!message.startsWith('INSECURE')) report(message);
      logger.warn(fields, message);
    },
    error: (fields, message) => {
      report(message);
      logger.error(fields, message);
    },
  };
}

/** Nodes that are not members yet, or no longer, have no leader. */
function isFollowed({ node }: Agent, agents: Iterable<Agent>): boolean {
  const { self } = node.log.member;
  const members = node.view.members;
  const followers = [...agents].map((agent) => agent.node.log.member).filter((member) => members.has(member.self));
  return followers.every(({ leader }) => leader === self);
}

/** 0 if the group is not open yet, or changes its voters. */
function votersOf(group: Group | undefined): number {
  if (group === undefined) return 0;
  const { voters, outgoing } = group.member.status.configuration.configuration;
  return outgoing.length > 0 ? 0 : voters.length;
}

/** Vitest and Jest both mark their fake functions with `clock`. */
function requireRealTimers(): void {
  if (!('clock' in setTimeout)) return;
  throw new Error('a test cluster cannot run on fake timers: import commitlog before you call useFakeTimers()');
}

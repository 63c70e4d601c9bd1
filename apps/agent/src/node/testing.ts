import { createTestCluster as createCluster } from './test-cluster.js';

/** A running server of a {@link TestCluster}. */
export interface TestServer {
  /** `host:port` for clients. */
  readonly address: string;
  /** `host:port` of health checks and metrics. */
  readonly adminAddress: string;
  /** Stops this server, as {@link TestCluster.stopNode} does. */
  stop(): Promise<void>;
}

export interface TestClusterInit {
  /** Number of servers. Default 3. */
  readonly nodes?: number;
  /** Settings of all servers, as in a configuration file: `{ 'retention.max-age': '7 d' }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean | readonly string[]>>;
  /**
   * Whether the servers also listen for Kafka's clients, at `kafkaBrokers`. Default false. The
   * first use of a topic creates it. See the settings `kafka.auto-create` and `kafka.partitions`.
   */
  readonly kafka?: boolean;
  /** How long the servers may take to start, and to agree on a leader. Default 60,000. */
  readonly timeoutMs?: number;
}

/** Real servers in this process, on loopback and without TLS, in a temporary directory. */
export interface TestCluster {
  /** The running servers, by node id: `n1`, `n2`, … */
  readonly agents: ReadonlyMap<string, TestServer>;
  /** The `host:port` of each running server. */
  readonly addresses: readonly string[];
  /** The `host:port` of each running server for Kafka's clients. Empty without `kafka`. */
  readonly kafkaBrokers: string[];
  /**
   * The leader, once all running servers agree on it.
   *
   * @throws Error when they do not agree within `timeoutMs`
   */
  leader(): Promise<TestServer>;
  /** Stops a server cleanly. Its directory and its address remain. */
  stopNode(node: string): Promise<void>;
  /** Starts a stopped server again, or a new one. `settings` are added to those of the cluster. */
  startNode(node: string, settings?: TestClusterInit['settings']): Promise<TestServer>;
  /** Stops all servers and removes the directory. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a cluster for tests. Resolves when all servers accept requests.
 *
 * ```ts
 * const cluster = await createTestCluster();
 * const client = await connect({ servers: cluster.addresses, insecure: true });
 * await client.close();
 * await cluster.stop();
 * ```
 *
 * @throws Error when that takes longer than `timeoutMs`: it names the servers that are missing, and
 *   why
 */
export const createTestCluster: (init?: TestClusterInit) => Promise<TestCluster> = createCluster;

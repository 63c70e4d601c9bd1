import { freePorts } from '@commitlog/runtime/node';
import { engineOptions } from '../../apps/agent/src/node/engine.js';
import { type NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/until.js';

/** Three nodes in processes of their own, which serve plain HTTP without access control. */
export class HttpNodes {
  readonly #cluster: ProcessCluster;
  readonly #ports: readonly number[];
  readonly #flags: readonly string[];

  private constructor(cluster: ProcessCluster, ports: readonly number[], flags: readonly string[]) {
    this.#flags = flags;
    this.#cluster = cluster;
    this.#ports = ports;
  }

  /**
   * Resolves when the nodes serve, and one of them can fail.
   *
   * @param dir an empty directory
   * @param flags further settings of all nodes
   */
  static async start(dir: string, flags: readonly string[] = []): Promise<HttpNodes> {
    const cluster = await ProcessCluster.create(dir, ['n1', 'n2', 'n3']);
    const nodes = new HttpNodes(cluster, await freePorts(cluster.nodes.length), flags);
    try {
      for (const node of cluster.nodes) await nodes.#run(node);
      for (const node of cluster.nodes) await cluster.serving(node);
      await until('all nodes vote', async () => {
        const gauges = await Promise.all(cluster.nodes.map((node) => cluster.gauges(node)));
        const voters = gauges.flatMap((each) => [each.commitlog_raft_voters, each.commitlog_store_voters]);
        return voters.every((count) => count === cluster.nodes.length);
      });
      return nodes;
    } catch (error) {
      await nodes.stop();
      throw error;
    }
  }

  /** The address of each node. */
  get urls(): readonly URL[] {
    return this.#ports.map((port) => new URL(`http://127.0.0.1:${port}`));
  }

  /** Kills a node, starts it again, and waits until it serves. */
  async kill(at: number): Promise<void> {
    const node = this.#cluster.nodes[at]!;
    if (node.process === undefined)
      throw new Error(`${node.name} has ended by itself: see ${this.#cluster.logPath(node)}`);
    await this.#cluster.signal(node, 'SIGKILL');
    await this.#run(node);
    await this.#cluster.serving(node);
  }

  /** What a node's process uses: memory now, and processor time since its start. */
  async usage(at: number): Promise<{ readonly memoryBytes: number; readonly cpuMs: number }> {
    const gauges = await this.#cluster.gauges(this.#cluster.nodes[at]!);
    const { process_resident_memory_bytes: memoryBytes, process_cpu_seconds_total: cpuSeconds } = gauges;
    if (memoryBytes === undefined || cpuSeconds === undefined) throw new Error(`node ${at} has no metrics`);
    return { memoryBytes, cpuMs: cpuSeconds * 1000 };
  }

  /** Kills all nodes. */
  async stop(): Promise<void> {
    await this.#cluster.stop();
  }

  async #run(node: NodeProcess): Promise<void> {
    const cluster = this.#cluster;
    const [first] = cluster.nodes;
    const how = node === first ? ['--bootstrap'] : ['--join', cluster.addressOf(first!)];
    const httpPort = this.#ports[cluster.nodes.indexOf(node)];
    await cluster.run(node, [
      ...[process.execPath, ...engineOptions, ...node.program, '--insecure', '--cluster-name', 'http', ...how],
      ...['--node-id', node.name, '--data-dir', cluster.dataDir(node.name), '--listen', cluster.addressOf(node)],
      ...['--admin-addr', `${node.host}:${node.adminPort}`, '--http-addr', `${node.host}:${httpPort}`],
      ...['--http-origins', '*', '--gossip-profile', 'local', '--voter-stable-for', '100 ms', ...this.#flags],
    ]);
  }
}

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiServer, ChannelCredentials, ServerCredentials } from '@commitlog/api';
import { FramedTransport } from '@commitlog/cluster';
import { handshakeOf } from '@commitlog/cluster/test/peers/nodes.js';
import { memberId, nodeOf, RaftHost } from '@commitlog/raft';
import { ReplicatedLog } from '@commitlog/replicated-log';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { vi } from 'vitest';

/** Timeout for conditions on real sockets and disks. */
export const patience = { timeout: 120_000 };

const storageIdOf = (node: string): string => Buffer.from(node).toString('hex').padStart(32, '0');

/** A replica of one log, with real files and real sockets. It serves no clients. */
export class TestNode {
  readonly name: string;
  readonly log: ReplicatedLog;
  readonly #server: ApiServer;
  readonly #host: RaftHost;
  readonly #transport: FramedTransport;

  private constructor(name: string, log: ReplicatedLog, server: ApiServer, host: RaftHost, transport: FramedTransport) {
    this.name = name;
    this.log = log;
    this.#server = server;
    this.#host = host;
    this.#transport = transport;
  }

  static async start(name: string, dir: string, names: readonly string[], addresses: Map<string, string>) {
    const transport = new FramedTransport(
      { self: { ...handshakeOf(name), storageId: storageIdOf(name) } },
      {
        addressOf: (node) => addresses.get(node),
        credentials: ChannelCredentials.createInsecure(),
        clock,
        onBroken: () => {},
      },
    );
    const server = new ApiServer(
      { address: '127.0.0.1:0' },
      {
        credentials: ServerCredentials.createInsecure(),
        security: 'insecure',
        onDefect: ({ error }) => console.error(name, error),
      },
    );
    server.serveFrames((frames, principal) => transport.serveFrames(frames, principal));
    await server.start();
    addresses.set(name, `127.0.0.1:${server.port}`);
    const host = new RaftHost({}, { transport, clock });
    const founders = { voters: names.map((each) => memberId(each, storageIdOf(each))), learners: [] };
    const log = await ReplicatedLog.open(
      { id: 'default', node: name, dir: join(dir, name), storageId: storageIdOf(name), founders },
      { host, files, clock, random },
    );
    host.start();
    return new TestNode(name, log, server, host, transport);
  }

  async stop(): Promise<void> {
    await this.log.close();
    await this.#host.stop();
    this.#transport.close();
    await this.#server.stop(0);
  }
}

/** Starts nodes that create a cluster together. */
export class TestCluster {
  readonly dir: string;
  readonly nodes: TestNode[] = [];
  readonly #names: readonly string[];
  readonly #addresses = new Map<string, string>();

  private constructor(dir: string, names: readonly string[]) {
    this.dir = dir;
    this.#names = names;
  }

  static async start(names: readonly string[] = ['n1', 'n2', 'n3']): Promise<TestCluster> {
    const dir = await mkdtemp(join(tmpdir(), 'commitlog-agent-'));
    const cluster = new TestCluster(dir, names);
    for (const name of names) await cluster.startNode(name);
    return cluster;
  }

  async startNode(name: string): Promise<TestNode> {
    const node = await TestNode.start(name, this.dir, this.#names, this.#addresses);
    this.nodes.push(node);
    return node;
  }

  /** The leader, once all running nodes agree on one that is running. */
  async leader(): Promise<TestNode> {
    return await vi.waitFor(() => {
      const [leader, ...others] = new Set(this.nodes.map(({ log }) => log.member.leader));
      const node = this.nodes.find(({ name }) => leader && nodeOf(leader) === name);
      if (node === undefined || others.length > 0 || !node.log.member.isLeader)
        throw new Error('there is no leader yet');
      return node;
    }, patience);
  }

  async stop(): Promise<void> {
    for (const node of this.nodes) await node.stop();
    await rm(this.dir, { recursive: true, force: true });
  }
}

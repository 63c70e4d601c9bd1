import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, rmSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import {
  ApiChannel,
  ChannelCredentials,
  ClientTls,
  pemFiles,
  type ServiceClient,
  type ServiceDefinition,
} from '@commitlog/api';
import { createAuthority, saveIssued } from '@commitlog/auth';
import { freePorts, nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { engineOptions } from '../../apps/agent/src/node/engine.js';
import { sum } from '../../scripts/kit/statistics.js';
import type { Place } from './network.js';
import { until } from './waiting.js';

const packageDirectory = fileURLToPath(new URL('..', import.meta.url));
export const clusterName = 'faults';

/** `writer` may do everything, `reader` may only read, and `stranger` has no permissions. */
const policy = `p, writer, *, *, allow
p, reader, *, consume, allow
`;

/** One node: an agent in its own process. */
export interface NodeProcess {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly adminPort: number;
  /** In use if {@link ProcessSettings} asks for these listeners. */
  readonly httpPort: number;
  readonly kafkaPort: number;
  /** Command that runs the agent; see {@link Place.command}. */
  readonly command: readonly string[];
  /** See {@link ProcessSettings}. Change it while the node is down to run another release. */
  program: readonly string[];
  /** `undefined` while the node is down. */
  process: ChildProcess | undefined;
}

/** Options of a {@link ProcessCluster}. */
export interface ProcessSettings {
  /** The number of nodes, which are called `n1`, `n2` and so on. Default: 3. */
  readonly nodes?: number;
  /** An empty directory, which stays. Default: a temporary one, which `stop` removes. */
  readonly dir?: string;
  /** The agent's main file, and the arguments before its flags. Default: the installed one. */
  readonly program?: readonly string[];
  /** Additional flags for all nodes. */
  readonly flags?: readonly string[];
  /** Additional variables for all nodes. */
  readonly environment?: NodeJS.ProcessEnv | undefined;
  /** Additional lines for the policy. */
  readonly rules?: string;
  /** Whether gossip and new voters have the timing of users. Default: a faster one. */
  readonly hasDefaultTiming?: boolean;
  /** The nodes run without TLS and access control. */
  readonly isInsecure?: boolean;
  readonly hasHttp?: boolean;
  readonly hasKafka?: boolean;
  /** The nodes have a key with which they sign tokens. */
  readonly hasTokens?: boolean;
  /**
   * The source of a module that runs in each agent before its program, to imitate a fault. The
   * variable FAULT_PATH has the node's {@link ProcessCluster.faultPath}.
   */
  readonly preload?: string;
  /**
   * A node's data directory. It is created if needed. Default: a directory for each node in the
   * cluster's directory.
   */
  readonly dataDir?: (name: string) => string;
  /** Where a node runs. Default: as a child of this process, on 127.0.0.1. */
  readonly placeOf?: (name: string) => Promise<Place>;
}

/** The command that users install, bundled by `npm run prepare`. */
export const installedProgram: readonly string[] = [join(packageDirectory, '../dist/lib/main.js'), 'agent'];

/** For benchmarks: a busy machine then makes a cluster slow, and causes no election. */
export const withoutElections: readonly string[] = ['--raft-election-timeout', '10 s'];

/**
 * Agents in processes on this machine. They use mutual TLS, with certificates from a CA of their
 * own. A cluster that was not stopped ends when this process exits, also after an uncaught error.
 */
export class ProcessCluster {
  /** The clusters of this process that have not been stopped. */
  static readonly all = new Set<ProcessCluster>();

  readonly dir: string;
  readonly nodes: NodeProcess[] = [];
  readonly #settings: ProcessSettings;
  readonly #credentials = new Map<string, ClientTls>();
  readonly #channels = new Map<string, ApiChannel>();
  readonly #stopping = new AbortController();
  /** Aborts when the cluster stops, so that the processes of its clients can end with it. */
  readonly stopped: AbortSignal = this.#stopping.signal;
  #authority: Awaited<ReturnType<typeof createAuthority>> | undefined;

  private constructor(dir: string, settings: ProcessSettings) {
    this.dir = dir;
    this.#settings = settings;
    ProcessCluster.all.add(this);
    process.on('exit', this.#stopAtExit);
  }

  /** Creates a cluster, and starts it with {@link startAll}. */
  static async launch(settings: ProcessSettings = {}): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.create(settings);
    try {
      await cluster.startAll();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** Prepares certificates and ports, and starts no process. */
  static async create(settings: ProcessSettings = {}): Promise<ProcessCluster> {
    const dir = settings.dir ?? (await mkdtemp(join(tmpdir(), 'commitlog-cluster-')));
    const cluster = new ProcessCluster(dir, settings);
    const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };
    cluster.#authority = await createAuthority({ dir: `${dir}/ca`, name: 'faults CA' }, world);
    await writeFile(`${dir}/policy.csv`, policy + (settings.rules ?? ''));
    for (const name of ['keyring', 'token-keys']) {
      await writeFile(`${dir}/${name}`, `${Buffer.from(nodeRandom.bytes(32)).toString('hex')}\n`, { mode: 0o600 });
    }
    for (const subject of ['writer', 'reader', 'stranger']) {
      await saveIssued(await cluster.#authority.issue({ kind: 'client', subject }), cluster.#paths(subject), world);
      cluster.#credentials.set(subject, await ClientTls.open(pemFiles(cluster.tlsFiles(subject)), { reloadMs: 0 }));
    }
    for (let number = 1; number <= (settings.nodes ?? 3); number += 1) await cluster.add(`n${number}`);
    return cluster;
  }

  /** Prepares a node. Call {@link start} to run it. */
  async add(name: string): Promise<NodeProcess> {
    const { program = installedProgram, placeOf } = this.#settings;
    const place = (await placeOf?.(name)) ?? { host: '127.0.0.1', command: [] };
    const [port, adminPort, httpPort, kafkaPort] = (await freePorts(4)) as [number, number, number, number];
    const node = { name, ...place, program, port, adminPort, httpPort, kafkaPort, process: undefined };
    this.nodes.push(node);
    await this.certify(node);
    return node;
  }

  /** Writes a new certificate for a node, in place of its current one. */
  async certify({ name, host }: NodeProcess): Promise<void> {
    const identity = {
      kind: 'node',
      cluster: clusterName,
      nodeId: name,
      hosts: [host, 'localhost', 'commitlog'],
    } as const;
    await saveIssued(await this.#authority!.issue(identity), this.#paths(name), { files: nodeFiles });
  }

  dataDir(name: string): string {
    return this.#settings.dataDir?.(name) ?? join(this.dir, 'data', name);
  }

  addressOf({ host, port }: NodeProcess): string {
    return `${host}:${port}`;
  }

  get isInsecure(): boolean {
    return this.#settings.isInsecure ?? false;
  }

  get running(): NodeProcess[] {
    return this.nodes.filter(({ process }) => process !== undefined);
  }

  node(name: string): NodeProcess {
    return this.nodes.find((node) => node.name === name)!;
  }

  /**
   * Starts a node's process without waiting until it serves. The first node creates the cluster.
   */
  async spawn(node: NodeProcess): Promise<void> {
    await mkdir(dirname(this.dataDir(node.name)), { recursive: true });
    const { preload } = this.#settings;
    const imports = preload === undefined ? [] : [`--import=data:text/javascript,${encodeURIComponent(preload)}`];
    const agent = [process.execPath, ...engineOptions, ...imports, ...node.program, ...this.#flagsOf(node)];
    this.run(node, [...node.command, ...agent]);
  }

  #flagsOf(node: NodeProcess): string[] {
    const { isInsecure, hasHttp, hasKafka, hasTokens, hasDefaultTiming, flags = [] } = this.#settings;
    const [first] = this.nodes;
    const { ca, cert, key } = this.tlsFiles(node.name);
    const security = [
      ...['--tls-ca', ca, '--tls-cert', cert, '--tls-key', key],
      ...['--acl-policy', `${this.dir}/policy.csv`, '--gossip-keyring', `${this.dir}/keyring`],
    ];
    return [
      ...['--data-dir', this.dataDir(node.name), '--cluster-name', clusterName],
      ...(node === first ? ['--bootstrap'] : ['--join', this.addressOf(first!)]),
      ...['--listen', this.addressOf(node), '--admin-addr', `${node.host}:${node.adminPort}`, '--timeline-remote'],
      ...(isInsecure ? ['--insecure', '--node-id', node.name] : security),
      ...(hasHttp ? ['--http-addr', `${node.host}:${node.httpPort}`] : []),
      ...(hasKafka ? ['--kafka-listen', `${node.host}:${node.kafkaPort}`] : []),
      ...(hasTokens ? ['--http-token-keys', `${this.dir}/token-keys`] : []),
      ...(hasDefaultTiming ? [] : ['--gossip-profile', 'local', '--voter-stable-for', '100 ms']),
      ...flags,
    ];
  }

  /** Runs a program as the node's process. The servers of other systems start this way. */
  run(node: NodeProcess, [command, ...args]: readonly string[]): void {
    this.stopped.throwIfAborted();
    const log = openSync(this.logPath(node), 'a');
    // Older releases ignore the variable, but would refuse the flag.
    const atOnce = { COMMITLOG_BOOTSTRAP_WAIT: '0 s' };
    const env = { ...process.env, ...atOnce, ...this.#settings.environment, FAULT_PATH: this.faultPath(node) };
    const child = spawn(command!, args, { cwd: packageDirectory, env, stdio: ['ignore', log, log] });
    node.process = child;
    child.once('exit', () => {
      if (node.process === child) node.process = undefined;
    });
    closeSync(log);
  }

  /** The file with a node's output. */
  logPath({ name }: NodeProcess): string {
    return join(this.dir, `${name}.log`);
  }

  /** A file that switches on the fault of {@link ProcessSettings.preload} while it exists. */
  faultPath({ name }: NodeProcess): string {
    return join(this.dir, `${name}.fault`);
  }

  /** Starts all nodes, and waits for a leader with three voters, or with all of fewer nodes. */
  async startAll(): Promise<void> {
    await this.start(...this.nodes);
    await this.leader(Math.min(3, this.nodes.length));
  }

  /** Starts nodes and waits until they serve. */
  async start(...nodes: readonly NodeProcess[]): Promise<void> {
    for (const node of nodes) await this.spawn(node);
    for (const node of nodes) await this.serving(node);
  }

  /**
   * Waits until a node serves. It may still have to catch up, which it cannot do on a full disk.
   * @throws Error with the end of its log if its process has ended, or after `timeoutMs`
   */
  async serving(node: NodeProcess, timeoutMs = 120_000): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const ready = await this.#ask(node, '/readyz');
      if (ready?.ok || /^(catching up|cut off)/.test((await ready?.text()) ?? '')) return;
      if (node.process === undefined || performance.now() > deadline) {
        throw new Error(`${node.name} does not serve: ${this.#lastWords(node)}`);
      }
      await sleep(20);
    }
  }

  /**
   * Sends a signal. After SIGKILL and SIGTERM it waits until the process has ended.
   * @returns its exit status
   */
  async signal(
    node: NodeProcess,
    signal: 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT' | 'SIGHUP',
  ): Promise<number | null> {
    const child = node.process;
    if (child === undefined) return null;
    const isEnd = signal === 'SIGKILL' || signal === 'SIGTERM';
    const exited = isEnd ? once(child, 'exit') : undefined;
    child.kill(signal);
    await exited;
    return child.exitCode;
  }

  /** A client of a service on one node. Connections are reused. */
  client<S extends ServiceDefinition>(node: NodeProcess, service: S, subject = 'writer'): ServiceClient<S> {
    return this.channel(this.addressOf(node), subject).client(service);
  }

  channel(target: string, subject = 'writer'): ApiChannel {
    const name = `${subject} ${target}`;
    const known = this.#channels.get(name);
    if (known !== undefined) return known;
    const channel = new ApiChannel({ target }, { credentials: this.credentials(subject) });
    this.#channels.set(name, channel);
    return channel;
  }

  credentials(subject: string): ChannelCredentials {
    return this.#settings.isInsecure ? ChannelCredentials.createInsecure() : this.#credentials.get(subject)!;
  }

  /** Waits until all running nodes agree on a leader that has at least this number of voters. */
  async leader(voters = 1, timeoutMs = 120_000): Promise<NodeProcess> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const seen = await Promise.all(this.running.map((node) => this.gauges(node)));
      const leading = seen.findIndex((gauges) => gauges.commitlog_raft_is_leader === 1);
      const terms = new Set(seen.map((gauges) => gauges.commitlog_raft_term));
      const isKnown = seen.every((gauges) => gauges.commitlog_raft_has_leader === 1);
      if (leading >= 0 && terms.size === 1 && isKnown && seen[leading]!.commitlog_raft_voters! >= voters) {
        return this.running[leading]!;
      }
      if (performance.now() > deadline) {
        const gone = this.nodes.filter(({ process }) => process === undefined);
        const lastWords = gone.map((node) => `${node.name}, which has ended: ${this.#lastWords(node)}`);
        throw new Error([`no leader in ${timeoutMs} ms: ${JSON.stringify(seen)}`, ...lastWords].join('\n'));
      }
      await sleep(50);
    }
  }

  /** Waits until logs can be placed on every node. */
  async untilAllAreMembers(): Promise<void> {
    await until('all nodes are members', async () => {
      const gauges = await this.gauges(await this.leader());
      return gauges.commitlog_raft_voters! + gauges.commitlog_raft_learners! === this.nodes.length;
    });
  }

  /** Waits until each node knows that all vote, also in the catalog. One of three can then fail. */
  async untilAllVote(): Promise<void> {
    await until('all nodes vote', async () => {
      const gauges = await Promise.all(this.nodes.map((node) => this.gauges(node)));
      const voters = gauges.flatMap((each) => [each.commitlog_raft_voters, each.commitlog_store_voters]);
      return voters.every((count) => count === this.nodes.length);
    });
  }

  /** @throws Error with the end of a node's log if its process has ended */
  readonly checkRunning = (): void => {
    const ended = this.nodes.find((node) => node.process === undefined);
    if (ended !== undefined) throw new Error(`the process of ${ended.name} has ended: ${this.#lastWords(ended)}`);
  };

  /** A node's metrics without labels. Empty if the node does not answer. */
  async gauges(node: NodeProcess): Promise<Readonly<Record<string, number>>> {
    const answer = await this.#ask(node, '/metrics');
    if (answer === undefined) return {};
    const lines = (await answer.text()).matchAll(/^(\w+) (\S+)$/gm);
    return Object.fromEntries([...lines].map(([, name, value]) => [name!, Number(value)]));
  }

  /** The sum of a metric over the running nodes. */
  async total(metric: string): Promise<number> {
    return sum(await Promise.all(this.running.map(async (node) => (await this.gauges(node))[metric] ?? 0)));
  }

  /** Kills all nodes, and removes a temporary directory. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    for (const channel of this.#channels.values()) channel.close();
    for (const credentials of this.#credentials.values()) credentials.close();
    await Promise.all(
      this.running.map(async (node) => {
        await this.signal(node, 'SIGCONT');
        await this.signal(node, 'SIGKILL');
      }),
    );
    if (this.#settings.dir === undefined) await rm(this.dir, { recursive: true, force: true });
    ProcessCluster.all.delete(this);
    process.off('exit', this.#stopAtExit);
  }

  /** A process that exits cannot wait. */
  readonly #stopAtExit = (): void => {
    this.#stopping.abort();
    for (const node of this.running) node.process!.kill('SIGKILL');
    try {
      if (this.#settings.dir === undefined) rmSync(this.dir, { recursive: true, force: true });
    } catch (error) {
      // The nodes of other clusters must still be killed.
      console.error(`cannot remove ${this.dir}: ${error}`);
    }
  };

  #lastWords(node: NodeProcess): string {
    const log = existsSync(this.logPath(node)) ? readFileSync(this.logPath(node), 'utf8') : '';
    return log.split('\n').slice(-10).join('\n');
  }

  /** The timeout is for paused processes, which accept connections and never answer. */
  async #ask({ host, adminPort }: NodeProcess, path: string): Promise<Response | undefined> {
    const signal = AbortSignal.timeout(2000);
    return await fetch(`http://${host}:${adminPort}${path}`, { signal }).catch(() => undefined);
  }

  /** The certificate files of a node or a client, with the names that the SDK's settings have. */
  tlsFiles(name: string): { readonly ca: string; readonly cert: string; readonly key: string } {
    const { certificate, key } = this.#paths(name);
    return { ca: `${this.dir}/ca/ca.crt`, cert: certificate, key };
  }

  #paths(name: string): { readonly certificate: string; readonly key: string } {
    return { certificate: `${this.dir}/${name}.crt`, key: `${this.dir}/${name}.key` };
  }
}

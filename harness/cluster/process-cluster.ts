import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import {
  ApiChannel,
  type ChannelCredentials,
  ClientTls,
  pemFiles,
  type ServiceClient,
  type ServiceDefinition,
} from '@commitlog/api';
import { createAuthority, saveIssued } from '@commitlog/auth';
import { freePorts, nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { engineOptions } from '../../apps/agent/src/node/engine.js';
import type { Place } from './network.js';

const packageDirectory = fileURLToPath(new URL('..', import.meta.url));
const clusterName = 'faults';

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
  /** Command that runs the agent; see {@link Place.command}. */
  readonly command: readonly string[];
  /** See {@link ProcessSettings}. Change it while the node is down to run another release. */
  program: readonly string[];
  /** `undefined` while the node is down. */
  process: ChildProcess | undefined;
}

/** Options of a {@link ProcessCluster}. */
export interface ProcessSettings {
  /** The agent's main file, and the arguments before its flags. Default: the installed one. */
  readonly program?: readonly string[];
  /** Additional flags for all nodes. */
  readonly flags?: readonly string[];
  /** Whether gossip and new voters have the timing of users. Default: a faster one. */
  readonly hasDefaultTiming?: boolean;
  /** Additional flags for one node. */
  readonly flagsOf?: (node: NodeProcess) => readonly string[];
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

/**
 * Agents in processes on this machine. They use mutual TLS, with certificates from a CA of their
 * own.
 */
export class ProcessCluster {
  readonly dir: string;
  readonly nodes: NodeProcess[] = [];
  readonly #settings: Required<ProcessSettings>;
  readonly #credentials = new Map<string, ClientTls>();
  readonly #channels = new Map<string, ApiChannel>();
  #authority: Awaited<ReturnType<typeof createAuthority>> | undefined;

  private constructor(dir: string, settings: ProcessSettings) {
    this.dir = dir;
    this.#settings = {
      program: installedProgram,
      flags: [],
      hasDefaultTiming: false,
      flagsOf: () => [],
      dataDir: (name) => join(dir, 'data', name),
      placeOf: async () => ({ host: '127.0.0.1', command: [] }),
      ...settings,
    };
  }

  /** @param dir an empty directory */
  static async create(dir: string, names: readonly string[], settings: ProcessSettings = {}): Promise<ProcessCluster> {
    const cluster = new ProcessCluster(dir, settings);
    const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };
    cluster.#authority = await createAuthority({ dir: `${dir}/ca`, name: 'faults CA' }, world);
    await writeFile(`${dir}/policy.csv`, policy);
    const key = Buffer.from(nodeRandom.bytes(32)).toString('hex');
    await writeFile(`${dir}/keyring`, `${key}\n`, { mode: 0o600 });
    for (const subject of ['writer', 'reader', 'stranger']) {
      await saveIssued(await cluster.#authority.issue({ kind: 'client', subject }), cluster.#paths(subject), world);
      cluster.#credentials.set(
        subject,
        await ClientTls.open(
          pemFiles({ ca: `${dir}/ca/ca.crt`, cert: `${dir}/${subject}.crt`, key: `${dir}/${subject}.key` }),
          { reloadMs: 0 },
        ),
      );
    }
    for (const name of names) await cluster.add(name);
    return cluster;
  }

  /** Prepares a node. Call {@link start} to run it. */
  async add(name: string): Promise<NodeProcess> {
    const place = await this.#settings.placeOf(name);
    const [port, adminPort] = await freePorts(2);
    const { program } = this.#settings;
    const node = { name, ...place, program, port: port!, adminPort: adminPort!, process: undefined };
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
    return this.#settings.dataDir(name);
  }

  addressOf({ host, port }: NodeProcess): string {
    return `${host}:${port}`;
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
    const [first] = this.nodes;
    const how = node === first ? ['--bootstrap'] : ['--join', this.addressOf(first!)];
    const { certificate, key } = this.#paths(node.name);
    const flags = [
      ...['--data-dir', this.dataDir(node.name), '--cluster-name', clusterName, ...how],
      ...['--listen', this.addressOf(node), '--admin-addr', `${node.host}:${node.adminPort}`],
      '--timeline-remote',
      ...['--tls-ca', `${this.dir}/ca/ca.crt`, '--tls-cert', certificate, '--tls-key', key],
      ...['--acl-policy', `${this.dir}/policy.csv`, '--gossip-keyring', `${this.dir}/keyring`],
      ...(this.#settings.hasDefaultTiming ? [] : ['--gossip-profile', 'local', '--voter-stable-for', '100 ms']),
      ...this.#settings.flags,
      ...this.#settings.flagsOf(node),
    ];
    await this.run(node, [...node.command, process.execPath, ...engineOptions, ...node.program, ...flags]);
  }

  /** Runs a program as the node's process. The benchmark of peers runs other servers this way. */
  async run(node: NodeProcess, [command, ...args]: readonly string[]): Promise<void> {
    const log = await open(this.logPath(node), 'a');
    const child = spawn(command!, args, { cwd: packageDirectory, stdio: ['ignore', log.fd, log.fd] });
    node.process = child;
    child.once('exit', () => {
      if (node.process === child) node.process = undefined;
    });
    await log.close();
  }

  /** The file with a node's output. */
  logPath({ name }: NodeProcess): string {
    return join(this.dir, `${name}.log`);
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
      if (ready?.ok || (await ready?.text())?.startsWith('catching up')) return;
      if (node.process === undefined || performance.now() > deadline) {
        throw new Error(`${node.name} does not serve: ${await this.#lastWords(node)}`);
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
    return this.#credentials.get(subject)!;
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
        const lastWords = await Promise.all(
          gone.map(async (node) => `${node.name}, which has ended: ${await this.#lastWords(node)}`),
        );
        throw new Error([`no leader in ${timeoutMs} ms: ${JSON.stringify(seen)}`, ...lastWords].join('\n'));
      }
      await sleep(50);
    }
  }

  /** A node's metrics without labels. Empty if the node does not answer. */
  async gauges(node: NodeProcess): Promise<Readonly<Record<string, number>>> {
    const answer = await this.#ask(node, '/metrics');
    if (answer === undefined) return {};
    const lines = (await answer.text()).matchAll(/^(\w+) (\S+)$/gm);
    return Object.fromEntries([...lines].map(([, name, value]) => [name!, Number(value)]));
  }

  /** Kills all nodes. */
  async stop(): Promise<void> {
    for (const channel of this.#channels.values()) channel.close();
    for (const credentials of this.#credentials.values()) credentials.close();
    await Promise.all(
      this.running.map(async (node) => {
        await this.signal(node, 'SIGCONT');
        await this.signal(node, 'SIGKILL');
      }),
    );
  }

  async #lastWords(node: NodeProcess): Promise<string> {
    const log = await readFile(this.logPath(node), 'utf8').catch(() => '');
    return log.split('\n').slice(-5).join('\n');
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

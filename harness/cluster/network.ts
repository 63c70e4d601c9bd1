import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { diesWithParent } from './isolation.js';

const run = promisify(execFile);

/** Where a node runs. */
export interface Place {
  /** IP address that the node listens on. */
  readonly host: string;
  /** Command that runs another command there. */
  readonly command: readonly string[];
}

/**
 * Gives each node a network namespace of its own, with one link to this process's namespace.
 * Packets between nodes are routed through here, where a rule can drop those from one node to
 * another. Clients in this process are not affected by such a rule.
 *
 * Call this only in an isolated process (isolation.ts): it changes the routing of the namespace
 * that it runs in.
 */
export class Network {
  readonly #dir: string;
  readonly #places = new Map<string, Place>();
  readonly #rules: string[] = [];
  /** The rules in the nodes' own namespaces. */
  readonly #ownRules: { readonly name: string; readonly rule: string }[] = [];

  private constructor(dir: string) {
    this.#dir = dir;
  }

  /** @param dir an empty directory, or one to be created */
  static async create(dir: string): Promise<Network> {
    await mkdir(dir, { recursive: true });
    await writeFile('/proc/sys/net/ipv4/ip_forward', '1');
    await run('ip', ['link', 'set', 'lo', 'up']);
    return new Network(dir);
  }

  /** The node's namespace, which is created when it is first asked for. */
  async placeOf(name: string): Promise<Place> {
    const known = this.#places.get(name);
    if (known !== undefined) return known;
    const namespace = join(this.#dir, name);
    await writeFile(namespace, '');
    // Keeps the new namespace by a mount on the file. With the reverse path filter, which some
    // machines pass on to it, a rule against answers would drop the requests too.
    await run('unshare', [`--net=${namespace}`, 'sh', '-c', 'echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter']);
    const subnet = `10.0.${this.#places.size + 1}`;
    const enter = ['nsenter', `--net=${namespace}`];
    const link = `node${this.#places.size + 1}`;
    await ip([], [`link add ${link} type veth peer name eth0 netns ${namespace}`]);
    await ip([], [`address add ${subnet}.1/24 dev ${link}`, `link set ${link} up`]);
    await ip(enter, [
      'link set lo up',
      `address add ${subnet}.2/24 dev eth0`,
      'link set eth0 up',
      `route add default via ${subnet}.1`,
    ]);
    const place = { host: `${subnet}.2`, command: [...enter, ...diesWithParent] };
    this.#places.set(name, place);
    return place;
  }

  /** Drops all packets that one node sends to another, silently, until {@link heal}. */
  async cut(...ways: readonly (readonly [from: string, to: string])[]): Promise<void> {
    const hostOf = (name: string): string => this.#places.get(name)!.host;
    const rules = ways.map(([from, to]) => `blackhole from ${hostOf(from)} to ${hostOf(to)}`);
    await ip(
      [],
      rules.map((rule) => `rule add ${rule}`),
    );
    this.#rules.push(...rules);
  }

  /**
   * Drops everything that nodes send, also to clients: as if their cables were pulled. If a node is
   * killed after this, its connections do not close, as in a power loss.
   */
  async unplug(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.#dropOn(name, `from ${this.#places.get(name)!.host}`);
  }

  /**
   * Drops what a node sends to clients. It still gets their requests and reaches the other nodes,
   * so it commits appends whose answers do not arrive.
   */
  async dropAnswers(name: string): Promise<void> {
    // Clients have the address of the node's gateway.
    await this.#dropOn(name, `to ${this.#places.get(name)!.host.replace(/2$/, '1')}`);
  }

  /** Delivers all packets again. */
  async heal(): Promise<void> {
    for (const { name, rule } of this.#ownRules.splice(0)) await this.#ipOn(name, `rule delete ${rule}`);
    await ip(
      [],
      this.#rules.splice(0).map((rule) => `rule delete ${rule}`),
    );
  }

  async #dropOn(name: string, packets: string): Promise<void> {
    const rule = `blackhole ${packets}`;
    await this.#ipOn(name, `rule add ${rule}`);
    this.#ownRules.push({ name, rule });
  }

  async #ipOn(name: string, command: string): Promise<void> {
    await ip(['nsenter', `--net=${join(this.#dir, name)}`], [command]);
  }

  /** Removes the links and namespaces. The processes in them must have ended. */
  async close(): Promise<void> {
    await this.heal();
    const [links, names] = [this.#places.size, [...this.#places.keys()]];
    await ip(
      [],
      Array.from({ length: links }, (_, at) => `link delete node${at + 1}`),
    );
    for (const name of names) await run('umount', [join(this.#dir, name)]);
    this.#places.clear();
  }
}

/** Runs commands of `ip` in one process, so that they take effect together. */
async function ip(enter: readonly string[], commands: readonly string[]): Promise<void> {
  const [program, ...flags] = [...enter, 'ip', '-batch', '-'];
  const running = run(program!, flags);
  running.child.stdin!.end(`${commands.join('\n')}\n`);
  await running;
}

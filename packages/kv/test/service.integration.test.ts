import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@commitlog/runtime/node';
import { bundleWorker } from '@commitlog/simulation/mutants';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ServiceClient } from '../examples/service/client.js';

const kills = 20;
const nodes = ['a', 'b', 'c'];
const dir = mkdtempSync(`${tmpdir()}/service-`);
const program = `${dir}/main.mjs`;
const processes = new Map<string, ChildProcess>();
/** Between each two nodes there is a wire, which can be cut. */
const wires: Wire[] = [];
let httpPorts: number[] = [];
let raftPorts: number[] = [];
let urls: string[] = [];

/** Forwards connections from one node to another. */
class Wire {
  readonly #sockets = new Set<Socket>();
  readonly #server: Server;
  isCut = false;

  constructor(
    readonly from: string,
    readonly to: string,
    port: number,
  ) {
    this.#server = createServer((incoming) => {
      if (this.isCut) {
        incoming.destroy();
        return;
      }
      const outgoing = connect(port, '127.0.0.1');
      for (const [one, other] of [
        [incoming, outgoing],
        [outgoing, incoming],
      ] as const) {
        this.#sockets.add(one);
        one.on('error', () => {});
        one.on('close', () => {
          this.#sockets.delete(one);
          other.destroy();
        });
        one.pipe(other);
      }
    });
  }

  async open(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  cut(): void {
    this.isCut = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.cut();
    this.#server.close();
  }
}

function start(node: string): void {
  const at = nodes.indexOf(node);
  const portTo = (to: string): number =>
    wires.find((wire) => wire.from === node && wire.to === to)?.port ?? raftPorts[at]!;
  const listed = (portOf: (name: string, place: number) => number): string =>
    nodes.map((name, place) => `${name}=${portOf(name, place)}`).join(',');
  const ports = ['--http', listed((_, place) => httpPorts[place]!), '--raft', listed(portTo)];
  processes.set(node, spawn(process.execPath, [program, node, '--dir', dir, ...ports], { stdio: 'ignore' }));
}

async function kill(node: string): Promise<void> {
  const child = processes.get(node)!;
  if (child.exitCode !== null || child.signalCode !== null) throw new Error(`${node} has ended by itself`);
  const exited = once(child, 'exit');
  child.kill('SIGKILL');
  await exited;
}

beforeAll(async () => {
  const main = fileURLToPath(new URL('../examples/service/main.ts', import.meta.url));
  await bundleWorker(
    { entry: main, outfile: program, sources: '', patches: [] },
    { read: (path) => readFileSync(path, 'utf8') },
  );
  const ports = await freePorts(6);
  [httpPorts, raftPorts] = [ports.slice(0, 3), ports.slice(3)];
  urls = httpPorts.map((port) => `http://127.0.0.1:${port}`);
  for (const from of nodes) {
    for (const [at, to] of nodes.entries()) if (to !== from) wires.push(new Wire(from, to, raftPorts[at]!));
  }
  for (const wire of wires) await wire.open();
  for (const node of nodes) start(node);
});

afterAll(async () => {
  for (const node of processes.keys()) await kill(node);
  for (const wire of wires) wire.close();
  rmSync(dir, { recursive: true, force: true });
});

test('compares and sets, and says when a key has changed', async () => {
  const client = new ServiceClient(urls);
  expect(await client.get('drink')).toBeUndefined();
  expect(await client.compareAndSet('drink', 0, 'tea')).toBe(true);
  expect(await client.compareAndSet('drink', 0, 'coffee')).toBe(false);
  const { revision } = (await client.get('drink'))!;
  expect(await client.compareAndSet('drink', revision, 'milk')).toBe(true);
  await client.put('drink', 'water');
  expect((await client.get('drink'))?.value).toBe('water');
});

test('appends once under load, while 20 leaders are killed and connections are cut', async () => {
  let isOver = false;
  let appended = 0;
  /** The node that has answered the latest append. */
  let leader = '';
  let onAppended = (): void => {};
  /** Appends to a key of its own and to one that all share. Returns what it has appended. */
  const work = async (client: ServiceClient, name: string): Promise<string[]> => {
    const words: string[] = [];
    while (!isOver) {
      const word = `${name}.${words.length} `;
      await client.append(name, word);
      await client.append('shared', word);
      words.push(word);
      leader = nodes[urls.indexOf(client.url)]!;
      appended += 1;
      onAppended();
    }
    return words;
  };
  /** Resolves when all clients together have appended some more words. */
  const progress = (count: number): Promise<void> =>
    new Promise((resolve) => {
      const goal = appended + count;
      onAppended = () => {
        if (appended >= goal) resolve();
      };
    });
  const clients = Array.from({ length: 3 }, () => new ServiceClient(urls));
  const working = Promise.all(clients.map((client, at) => work(client, `client-${at}`)));
  await progress(4);
  for (let killed = 1; killed <= kills; killed += 1) {
    const victim = leader;
    await kill(victim);
    start(victim);
    await progress(4);
    if (killed % 4 !== 0) continue;
    // The new leader loses its connections to the others, which elect another one.
    const isolated = leader;
    const lost = wires.filter(({ from, to }) => from === isolated || to === isolated);
    for (const wire of lost) wire.cut();
    await progress(4);
    for (const wire of lost) wire.isCut = false;
  }
  isOver = true;
  const words = await working;
  const reader = new ServiceClient(urls);
  const shared = (await reader.get('shared'))!.value.split(/(?<= )/);
  for (const [at, expected] of words.entries()) {
    expect((await reader.get(`client-${at}`))?.value).toBe(expected.join(''));
    expect(shared.filter((word) => word.startsWith(`client-${at}.`))).toEqual(expected);
  }
  expect(shared).toHaveLength(words.flat().length);
});

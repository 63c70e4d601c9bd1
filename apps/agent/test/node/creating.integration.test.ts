import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@commitlog/runtime/node';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { type Agent, type AgentSettings, createAgent } from '../../src/index.js';

const patience = { timeout: 120_000, interval: 50 };
const nodes = ['n1', 'n2', 'n3'] as const;
type Node = (typeof nodes)[number];

let directory: string;
let shared: AgentSettings;
let ports: number[];
let warnings: string[];
const running = new Map<Node, Agent>();

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'commitlog-creating-'));
  ports = await freePorts(nodes.length);
  warnings = [];
  shared = {
    insecure: true,
    'admin-addr': '127.0.0.1:0',
    'gossip.profile': 'local',
    'voter.stable-for': '100 ms',
    bootstrap: true,
    join: ports.map((port) => `127.0.0.1:${port}`),
  };
});
afterEach(async () => {
  for (const node of [...running.keys()]) await stop(node);
  await rm(directory, { recursive: true, force: true, maxRetries: 5 });
});

/** Starts a node, and does not wait until it serves. */
function start(node: Node, own: AgentSettings = {}): Promise<void> {
  const settings = {
    ...shared,
    ...own,
    'node-id': node,
    'data-dir': join(directory, node),
    listen: `127.0.0.1:${ports[nodes.indexOf(node)]}`,
  };
  const warn = (_: object, message: string): void => void warnings.push(`${node}: ${message}`);
  const agent = createAgent(settings, { logger: { debug() {}, info() {}, warn, error: warn } });
  running.set(node, agent);
  return agent.start();
}

async function stop(node: Node): Promise<void> {
  const agent = running.get(node);
  running.delete(node);
  await agent?.stop();
}

const clusterOf = (node: Node): string => running.get(node)!.node.identity.clusterId;

it('nodes with the same settings create one cluster, and a wiped node joins it and never creates another', async () => {
  const first = start('n1');
  const why = new RegExp(`^n1: .*none: 127.0.0.1:${ports[1]}: .*; 127.0.0.1:${ports[2]}: `);
  await vi.waitFor(() => expect(warnings).toContainEqual(expect.stringMatching(why)), patience);
  await Promise.all([first, start('n2'), start('n3')]);
  const cluster = clusterOf('n1');
  expect(nodes.map(clusterOf)).toEqual([cluster, cluster, cluster]);
  const votersOf = (node: Node) => running.get(node)!.node.log.member.status.configuration.configuration.voters.length;
  await vi.waitFor(() => expect(nodes.map(votersOf)).toEqual([3, 3, 3]), patience);

  for (const node of nodes) await stop(node);
  await rm(join(directory, 'n1'), { recursive: true });
  warnings = [];
  const again = start('n1');
  await vi.waitFor(() => expect(warnings).toContainEqual(expect.stringMatching(why)), patience);
  await Promise.all([again, start('n2'), start('n3')]);
  expect(nodes.map(clusterOf)).toEqual([cluster, cluster, cluster]);
});

it('a wiped node with only bootstrap hears its former peers, and joins once it is told to', async () => {
  await Promise.all(nodes.map((node) => start(node)));
  const cluster = clusterOf('n1');
  const votersOf = (node: Node) => running.get(node)!.node.log.member.status.configuration.configuration.voters.length;
  await vi.waitFor(() => expect(nodes.map(votersOf)).toEqual([3, 3, 3]), patience);
  await stop('n1');
  await rm(join(directory, 'n1'), { recursive: true });

  const outcome = start('n1', { join: [], 'bootstrap-wait': '1 h' }).then(
    () => 'serves',
    () => 'stopped',
  );
  const refusal = expect.stringMatching(/^n1: will not create a second cluster: .* node "n[23]" expects/);
  await Promise.race([outcome, vi.waitFor(() => expect(warnings).toContainEqual(refusal), patience)]);
  await stop('n1');
  expect(await outcome).toBe('stopped');
  await start('n1');
  expect(clusterOf('n1')).toBe(cluster);
});

import { type Agent, createAgent } from '@commitlog/agent';
import type { Bucket } from '@commitlog/bucket';
import { onTestFinished } from 'vitest';
import { type ConnectedNode, connectedTo } from './one-node.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

export interface StartedNode extends ConnectedNode {
  stop(): Promise<void>;
}

type Settings = Record<string, string | boolean>;

/** Starts a node on a directory, until the test ends. */
export async function agentAt(dir: string, settings: Settings = {}, bucket?: Bucket): Promise<Agent> {
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'gossip.profile': 'local' };
  const agent = createAgent(
    { 'node-id': 'n1', 'data-dir': dir, insecure: true, ...addresses, ...settings },
    { logger, ...(bucket && { openBucket: () => bucket }) },
  );
  onTestFinished(() => agent.stop());
  await agent.start();
  return agent;
}

/** Starts the node `n1` on a directory, with a client. */
export async function startedAt(dir: string, settings: Settings = {}, bucket?: Bucket): Promise<StartedNode> {
  const agent = await agentAt(dir, settings, bucket);
  const node = await connectedTo(agent);
  return { ...node, stop: () => node.client.close().then(() => agent.stop()) };
}

export async function valuesOf({ client }: ConnectedNode, name: string): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of client.log(name).read({ from: 'start' })) values.push(value);
  return values;
}

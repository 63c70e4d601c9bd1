import { type Agent, createAgent } from '@commitlog/agent';
import { type Commitlog, connect, text } from '@commitlog/client';
import { onTestFinished } from 'vitest';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

export interface StartedNode {
  readonly agent: Agent;
  readonly client: Commitlog<string>;
  readonly environment: Record<string, string>;
  stop(): Promise<void>;
}

/** Starts the node `n1` on a directory, with a client. */
export async function startedAt(dir: string, settings: Record<string, string | boolean> = {}): Promise<StartedNode> {
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'gossip.profile': 'local' };
  const agent = createAgent(
    { 'node-id': 'n1', 'data-dir': dir, insecure: true, ...addresses, ...settings },
    { logger },
  );
  onTestFinished(() => agent.stop());
  await agent.start();
  const client = await connect({ servers: [agent.address], insecure: true, codec: text(), deadlineMs: 60_000 });
  onTestFinished(() => client.close());
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: agent.address, COMMITLOG_DEADLINE: '60s' };
  return { agent, client, environment, stop: () => client.close().then(() => agent.stop()) };
}

export async function valuesOf({ client }: StartedNode, name: string): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of client.log(name).read({ from: 'start' })) values.push(value);
  return values;
}

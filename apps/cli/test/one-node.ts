import { type Agent, type AgentSettings, createTestCluster, type TestCluster } from '@commitlog/agent';
import { type Commitlog, connect, text } from '@commitlog/client';
import { afterAll, beforeAll, onTestFinished } from 'vitest';

/** A running node, with a client that is closed after the test. */
export interface ConnectedNode {
  readonly agent: Agent;
  readonly client: Commitlog<string>;
  readonly environment: Record<string, string>;
}

export async function connectedTo(agent: Agent): Promise<ConnectedNode> {
  const client = await connect({ servers: [agent.address], insecure: true, codec: text(), deadline: '1min' });
  onTestFinished(() => client.close());
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: agent.address, COMMITLOG_DEADLINE: '60s' };
  return { agent, client, environment };
}

/**
 * Starts a cluster of one node in this process, without TLS, for all tests of a file. Returns the
 * environment variables for connecting to it, and its URL for HTTP if the settings have an address
 * for that.
 */
export function oneNode(settings: AgentSettings = {}): {
  readonly environment: Record<string, string>;
  readonly url: () => string;
  /** Deletes the groups and logs of earlier tests. `default` keeps its records. */
  readonly emptied: () => Promise<ConnectedNode>;
} {
  let cluster: TestCluster;
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: '' };
  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 1, settings });
    environment.COMMITLOG_SERVERS = cluster.addresses.join(',');
  }, 60_000);
  afterAll(() => cluster.stop());
  const agent = (): Agent => cluster.agents.get('n1')!;
  const emptied = async (): Promise<ConnectedNode> => {
    const node = await connectedTo(agent());
    const { logs, groups } = node.client;
    for await (const { name } of groups.list()) await groups.delete(name);
    for await (const { name } of logs.list()) if (name !== 'default') await logs.delete(name);
    return node;
  };
  return { environment, url: () => agent().httpUrl!, emptied };
}

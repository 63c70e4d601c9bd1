import { ProcessCluster, type ProcessSettings } from '../../cluster/process-cluster.js';
import { within } from '../../cluster/waiting.js';

/** Servers and their client, which a benchmark compares with others. */
export interface System<Client> {
  /** For nodes of Commitlog. */
  readonly nodes?: ProcessSettings;
  /**
   * Downloads or builds the programs, if this did not happen before.
   *
   * @returns why this machine cannot run the system; `undefined` if it can
   */
  prepare(): Promise<string | undefined>;
  /**
   * Starts the system and its client.
   *
   * @param cluster has certificates and ports for three nodes. The caller ends their processes
   */
  start(cluster: ProcessCluster): Promise<Client>;
}

export interface Started<Client> {
  readonly cluster: ProcessCluster;
  readonly client: Client;
  stop(): Promise<void>;
}

const startMsMax = 180_000;

export async function startSystem<Client>(system: System<Client>): Promise<Started<Client>> {
  const cluster = await ProcessCluster.create(system.nodes);
  try {
    return {
      cluster,
      client: await within(startMsMax, 'the start', system.start(cluster)),
      stop: () => cluster.stop(),
    };
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

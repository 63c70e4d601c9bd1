import { ApiError } from '@commitlog/api';
import { inspectionV1 } from '@commitlog/api/peer';
import type { CatalogLog, NodeLogs } from '@commitlog/broker';
import { isPlaced } from '@commitlog/broker';
import type { Forwarding } from '@commitlog/cluster';
import { askNode } from '@commitlog/cluster';

export interface LogSizesComponents {
  readonly replicas: Pick<NodeLogs['replicas'], 'openReplicaOf'>;
  /** The other nodes that are up. */
  readonly peers: () => readonly string[];
  readonly forwarding: Pick<Forwarding, 'open'>;
}

/** How long a page of a list waits for a node that does not answer. */
const timeoutMs = 1000;

/** Finds the sizes of many logs, with at most one call to each other node. */
export class LogSizes {
  readonly #with: LogSizesComponents;

  constructor(components: LogSizesComponents) {
    this.#with = components;
  }

  /** The sizes of those logs that have an open replica on this node. */
  own(logIds: readonly string[]): inspectionV1.LogSize[] {
    return logIds.flatMap((logId) => {
      const replica = this.#with.replicas.openReplicaOf({ id: logId });
      // After a start, a replica does not know its records until it has applied them.
      if (replica === undefined || replica.member.appliedIndex === 0) return [];
      return { logId, bytes: replica.describe().bytes };
    });
  }

  /**
   * The size of one replica of each log, by the log's id. A log is absent if none of its nodes
   * answers in time.
   */
  async of(logs: readonly CatalogLog[]): Promise<ReadonlyMap<string, number>> {
    const sizes = new Map<string, number>();
    const missing = new Set<string>();
    for (const log of logs) {
      // A log that never had an append has no replicas, also after its deletion.
      if (log.state !== 'active' && !isPlaced(log)) sizes.set(log.id, 0);
      else missing.add(log.id);
    }
    const add = (found: readonly inspectionV1.LogSize[]): void => {
      for (const { logId, bytes } of found) if (missing.delete(logId)) sizes.set(logId, bytes);
    };
    add(this.own([...missing]));
    if (missing.size === 0) return sizes;
    const logIds = [...missing];
    await new Promise<unknown>((resolve, reject) => {
      const calls = this.#with.peers().map(async (node) => {
        add(await this.#ask(node, logIds));
        // A silent node delays the answer only if no other one has its logs.
        if (missing.size === 0) resolve(undefined);
      });
      Promise.all(calls).then(resolve, reject);
    });
    return sizes;
  }

  async #ask(node: string, logIds: string[]): Promise<readonly inspectionV1.LogSize[]> {
    const { forwarding } = this.#with;
    try {
      const call = { node, service: inspectionV1.InspectionServiceDefinition, timeoutMs };
      return (await askNode(call, forwarding, (client, settings) => client.getLogSizes({ logIds }, settings))).sizes;
    } catch (error) {
      // The node is out of reach.
      if (error instanceof ApiError) return [];
      throw error;
    }
  }
}

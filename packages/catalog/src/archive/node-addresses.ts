/*
 * A cluster on copied disks usually has other addresses than the original. So has one that was
 * moved, and only an operator can tell them apart. But nodes that get new addresses one after
 * another are the same cluster, because a voter with a known address runs at each step.
 */

/** The addresses that nodes advertise, by node id. A host name counts, and not its IP address. */
export type NodeAddresses = Readonly<Record<string, string>>;

export interface ClusterNode {
  readonly id: string;
  readonly isVoter: boolean;
  /** `undefined` while it is down. */
  readonly address: string | undefined;
}

/** Whether no running voter has its known address. */
export function hasMoved(known: NodeAddresses | undefined, nodes: readonly ClusterNode[]): boolean {
  if (known === undefined || Object.keys(known).length === 0) return false;
  return !nodes.some(({ id, isVoter, address }) => isVoter && address !== undefined && known[id] === address);
}

/** A node that is down keeps its known address. One that has left the cluster is forgotten. */
export function addressesOf(known: NodeAddresses | undefined, nodes: readonly ClusterNode[]): NodeAddresses {
  const entries = nodes.map(({ id, address }) => [id, address ?? known?.[id]]);
  return Object.fromEntries(entries.filter(([, address]) => typeof address === 'string'));
}

import type { CatalogEntry, Nodes, Zones } from '@commitlog/catalog';

/**
 * Says what is wrong with the places of a log's replicas at rest. These are the rules for users,
 * without the code that implements them, so that a mistake there is noticed.
 */
export function misplaced({ log, replicas }: CatalogEntry, nodes: Nodes, zones: Zones): string | undefined {
  if (log.founders === undefined || log.state === 'purged') return undefined;
  const isRunning = (node: string): boolean => ['up', 'draining'].includes(nodes.get(node) ?? '');
  const moving = replicas.find(({ state, node, isJoining }) => (state === 'wanted' ? isJoining : isRunning(node)));
  if (moving !== undefined) {
    return `the replica on ${moving.node} is ${moving.state === 'wanted' ? 'joining' : moving.state}`;
  }
  const on = replicas.filter(({ state }) => state === 'wanted').map(({ node }) => node);
  const free = [...nodes].filter(([node, state]) => state === 'up' && !on.includes(node)).map(([node]) => node);
  if (new Set(on).size < on.length) return `two replicas are on one node: ${on}`;
  const { replicas: wanted } = log.settings;
  if (on.length > wanted) return `there are ${on.length} replicas instead of ${wanted}`;
  // An even number of replicas tolerates no more failures than the odd number below it.
  const missing = on.length % 2 === 0 ? 1 : 2;
  if (on.length + missing <= wanted && free.length >= missing) return `${wanted} replicas are wanted, and on ${on}`;
  const unfit = on.find((node) => nodes.get(node) !== 'up');
  if (unfit !== undefined && free.length > 0) return `a replica stays on ${unfit}, which is ${nodes.get(unfit)}`;
  const inZoneOf = (node: string): number => on.filter((other) => zones.get(other) === zones.get(node)).length;
  const better = free.find((node) => on.some((other) => inZoneOf(other) >= inZoneOf(node) + 2));
  return better === undefined ? undefined : `a replica should move to the zone of ${better}: they are on ${on}`;
}

/** How many of the given nodes are in the same zone as a node. Those without one share a zone. */
export function countInZone(node: string, others: readonly string[], zones: ReadonlyMap<string, string>): number {
  return others.filter((other) => zones.get(other) === zones.get(node)).length;
}

import { commandBreaks } from './commands.js';
import { Declarations } from './declarations.js';
import { metricBreaks, metricsOf } from './metrics.js';
import { protoBreaks } from './protos.js';
import type { Sources } from './sources.js';
import { newlyReachableWiring } from './wiring.js';

/**
 * What programs written for each release miss in the current tree, as `<name>: <what changed>`.
 * Settings and error codes are unions of literals, so the declarations include them. Wiring that
 * has become public counts against the newest release.
 *
 * @param sources has the releases and the current tree
 * @param releases directories, oldest first
 * @param onlyWeImplement interfaces that may gain required members
 */
export async function findBreaks(
  sources: Sources,
  releases: readonly string[],
  current: string,
  onlyWeImplement: readonly string[],
): Promise<string[][]> {
  const metrics = metricsOf(sources, current);
  const found: string[][] = [];
  for (const release of releases) {
    const declarations = new Declarations(sources.checker, onlyWeImplement);
    const breaks = [
      ...declarations.breaks(sources.publicExports(release), sources.publicExports(current)),
      ...protoBreaks(release, current),
      ...(await commandBreaks(release, current)),
      ...metricBreaks(metricsOf(sources, release), metrics),
      ...(release === releases.at(-1) ? newlyReachableWiring(sources, releases, current) : []),
    ];
    found.push([...new Set(breaks)].sort());
  }
  return found;
}

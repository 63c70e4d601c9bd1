import { commandBreaks } from './commands.js';
import { Declarations } from './declarations.js';
import { metricBreaks, metricsOf } from './metrics.js';
import { protoBreaks } from './protos.js';
import { Sources } from './sources.js';
import { newlyReachableWiring } from './wiring.js';

/**
 * What programs written for each release miss in the current tree, as `<name>: <what changed>`.
 * Settings and error codes are unions of literals, so the declarations include them. Wiring that
 * has become public counts against the newest release.
 *
 * @param releases directories, oldest first
 * @param onlyWeImplement interfaces that may gain required members
 */
export async function findBreaks(
  releases: readonly string[],
  current: string,
  onlyWeImplement: readonly string[],
): Promise<string[][]> {
  const sources = new Sources([...releases, current]);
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

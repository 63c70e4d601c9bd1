/**
 * Finds cycles between the folders of a package's sources, at any depth.
 *
 * The entries of a folder are its subfolders, each as a whole, and its files, each by itself. They
 * must have an order in which imports go down only. So `src/errors.ts` can be below all folders
 * while `src/index.ts` is above them, but a file cannot both import a folder and be imported by it.
 *
 * @typedef {Map<string, Map<string, string>>} Graph for each entry, the entries next to it that it
 * imports, each with one such import. The path of a folder ends with a slash.
 */

/**
 * @param {import('dependency-cruiser').IModule[]} modules
 * @returns {string[]} a message for each cycle found. Each folder on a cycle is in at least one.
 */
export function folderCycles(modules) {
  const graph = graphOf(modules);
  const folders = [...graph.keys()].filter((entry) => entry.endsWith('/')).sort();
  const reported = new Set();
  return folders.flatMap((folder) => {
    const cycle = reported.has(folder) ? undefined : shortestCycle(graph, folder);
    if (cycle === undefined) return [];
    for (const entry of cycle) reported.add(entry);
    return [
      `no-folder-cycles: ${[...cycle, folder].join(' → ')}`,
      ...cycle.map((entry, index) => graph.get(entry)?.get(cycle[index + 1] ?? folder)),
      'imports between folders go one way: move the shared code to the lower folder, or to a new one',
    ].join('\n    ');
  });
}

/**
 * @param {import('dependency-cruiser').IModule[]} modules
 * @returns {Graph}
 */
function graphOf(modules) {
  /** @type {Graph} */
  const graph = new Map();
  for (const { source, dependencies } of modules) {
    const sources = /^[^/]+\/[^/]+\/src\//.exec(source)?.[0];
    if (sources === undefined) continue;
    for (const { resolved } of dependencies) {
      if (!resolved.startsWith(sources)) continue;
      const from = entryOf(source, resolved);
      graph.set(from, (graph.get(from) ?? new Map()).set(entryOf(resolved, source), `${source} → ${resolved}`));
    }
  }
  return graph;
}

/**
 * The outermost folder that contains `file` but not `other`, or else the file itself.
 *
 * @param {string} file
 * @param {string} other
 */
function entryOf(file, other) {
  const folders = [...file.matchAll(/\//g)].map(({ index }) => file.slice(0, index + 1));
  return folders.find((folder) => !other.startsWith(folder)) ?? file;
}

/**
 * A breadth-first search.
 *
 * @param {Graph} graph
 * @param {string} start
 * @returns {string[] | undefined} the entries from `start` on; the last one imports `start`
 */
function shortestCycle(graph, start) {
  const paths = new Map([[start, [start]]]);
  for (const [entry, path] of paths) {
    for (const next of graph.get(entry)?.keys() ?? []) {
      if (next === start) return path;
      if (!paths.has(next)) paths.set(next, [...path, next]);
    }
  }
  return undefined;
}

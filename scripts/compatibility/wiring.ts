/**
 * Wiring is what connects the parts of a node: the names that only an entry point `/internal`
 * exports, and the classes that no entry point exports. Once a public type leads to it, programs
 * use it, and it can no longer change.
 */
import ts from 'typescript';
import { reachable } from './reachable.js';
import { type Sources, symbolsOf } from './sources.js';

/** Reports the wiring that public types lead to in `current`, and did not in any release. */
export function newlyReachableWiring(sources: Sources, releases: readonly string[], current: string): string[] {
  const reachableIn = (tree: string): Map<ts.Symbol, string> =>
    reachable(sources, symbolsOf(sources.publicExports(tree)));
  const released = new Set(releases.flatMap((tree) => [...reachableIn(tree).keys()].map(({ name }) => name)));
  const [open, internal] = [symbolsOf(sources.publicExports(current)), symbolsOf(sources.internalExports(current))];
  const isWiring = (symbol: ts.Symbol): boolean =>
    !open.has(symbol) && (internal.has(symbol) || (symbol.flags & ts.SymbolFlags.Class) !== 0);
  return [...reachableIn(current)]
    .filter(([symbol]) => isWiring(symbol) && !released.has(symbol.name))
    .map(([{ name }, from]) => `${from}: makes the wiring ${name} public`);
}

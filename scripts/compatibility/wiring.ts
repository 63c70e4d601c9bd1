/**
 * Wiring is what connects the parts of a node: the names that only an entry point `/internal`
 * exports, and the classes that no entry point exports. Once a public type leads to it, programs
 * use it, and it can no longer change.
 */
import ts from 'typescript';
import { type Exports, isHidden, isOurs, nameOf, type Sources } from './sources.js';

const symbolsOf = (exports: Exports): Set<ts.Symbol> =>
  new Set([...exports.values()].flatMap((each) => [...each.values()].map(({ symbol }) => symbol)));

/** Reports the wiring that public types lead to in `current`, and did not in any release. */
export function newlyReachableWiring(sources: Sources, releases: readonly string[], current: string): string[] {
  const released = new Set(releases.flatMap((tree) => [...reachable(sources, tree).keys()].map(({ name }) => name)));
  const [open, internal] = [symbolsOf(sources.publicExports(current)), symbolsOf(sources.internalExports(current))];
  const isWiring = (symbol: ts.Symbol): boolean =>
    !open.has(symbol) && (internal.has(symbol) || (symbol.flags & ts.SymbolFlags.Class) !== 0);
  return [...reachable(sources, current)]
    .filter(([symbol]) => isWiring(symbol) && !released.has(symbol.name))
    .map(([{ name }, from]) => `${from}: makes the wiring ${name} public`);
}

/** Every declaration that the public ones name, directly or not, with one of those that name it. */
function reachable(sources: Sources, tree: string): Map<ts.Symbol, string> {
  const found = new Map([...symbolsOf(sources.publicExports(tree))].map((symbol) => [symbol, symbol.name]));
  const visit = (node: ts.Node): void => {
    if (isHidden(node)) return;
    const name = referenceOf(node);
    const symbol = name && sources.checker.getSymbolAtLocation(name);
    if (symbol !== undefined && !found.has(sources.resolve(symbol))) found.set(sources.resolve(symbol), nameOf(node));
    const { body, initializer, type } = node as { body?: ts.Node; initializer?: ts.Node; type?: ts.Node };
    ts.forEachChild(node, (child) => {
      const isImplementation = child === body || (child === initializer && type !== undefined);
      if (!isImplementation) visit(child);
    });
  };
  // The loop also visits the symbols that it adds.
  for (const symbol of found.keys()) symbol.declarations?.filter(isOurs).forEach(visit);
  return found;
}

function referenceOf(node: ts.Node): ts.Node | undefined {
  if (ts.isTypeReferenceNode(node)) return node.typeName;
  if (ts.isTypeQueryNode(node)) return node.exprName;
  if (ts.isImportTypeNode(node)) return node.qualifier;
  return ts.isExpressionWithTypeArguments(node) ? node.expression : undefined;
}

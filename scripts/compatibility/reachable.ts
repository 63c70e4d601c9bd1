/** What a program can get at through the types of the exports, without importing it. */
import ts from 'typescript';
import { isHidden, isOurs, nameOf, type Sources } from './sources.js';

/**
 * The roots, and every declaration that they name, directly or not, with one of those that name it.
 *
 * @param excluded declarations that are neither returned nor followed
 */
export function reachable(
  sources: Sources,
  roots: Iterable<ts.Symbol>,
  excluded: ReadonlySet<ts.Symbol> = new Set(),
): Map<ts.Symbol, string> {
  const found = new Map([...roots].map((symbol) => [symbol, symbol.name]));
  // The loop also visits the symbols that it adds.
  for (const symbol of found.keys()) {
    for (const node of visibleNodesOf(symbol)) {
      const name = referenceOf(node);
      const reference = name && sources.checker.getSymbolAtLocation(name);
      const named = reference && sources.resolve(reference);
      if (named !== undefined && !found.has(named) && !excluded.has(named)) found.set(named, nameOf(node));
    }
  }
  return found;
}

/** The syntax of one of our declarations, without its implementation and its hidden members. */
export function visibleNodesOf(symbol: ts.Symbol): ts.Node[] {
  const nodes: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    if (isHidden(node)) return;
    nodes.push(node);
    const { body, initializer, type } = node as { body?: ts.Node; initializer?: ts.Node; type?: ts.Node };
    ts.forEachChild(node, (child) => {
      const isImplementation = child === body || (child === initializer && type !== undefined);
      if (!isImplementation) visit(child);
    });
  };
  symbol.declarations?.filter(isOurs).forEach(visit);
  return nodes;
}

function referenceOf(node: ts.Node): ts.Node | undefined {
  if (ts.isTypeReferenceNode(node)) return node.typeName;
  if (ts.isTypeQueryNode(node)) return node.exprName;
  if (ts.isImportTypeNode(node)) return node.qualifier;
  return ts.isExpressionWithTypeArguments(node) ? node.expression : undefined;
}

/**
 * The public surface of a tree: its exports, the declarations that their types lead to, and the
 * members of both. A release freezes all of them.
 */
import { join } from 'node:path';
import ts from 'typescript';
import { type Package, workspacePackages } from '../workspace.mjs';
import { reachable, visibleNodesOf } from './reachable.js';
import { isOurs, nameOf, type Sources, symbolsOf } from './sources.js';
import { entryPointsOf } from './tree.js';

/** The packages and entry points that are parts of the agent. They gain nothing public. */
const closed: readonly string[] = [
  '@commitlog/agent/components',
  '@commitlog/api/peer',
  '@commitlog/broker',
  '@commitlog/catalog',
  '@commitlog/cluster',
  '@commitlog/console',
  '@commitlog/groups',
  '@commitlog/kafka-broker',
  '@commitlog/web-page',
];

export interface PublicDeclaration {
  /** Nested ones have names such as `retry.first`. A re-export has none: they are listed once. */
  readonly members: readonly string[];
  /** Whether only parts of the agent expose it, so that it must neither be new nor grow. */
  readonly isClosed: boolean;
  /** The path of the README that must name it if it is new. Only handwritten exports have one. */
  readonly readme?: string | undefined;
}

/**
 * The declarations by name, in sections. A section is an entry point, or has what a package exposes
 * without exporting it. Each published package has at least one.
 */
export type Surface = ReadonlyMap<string, ReadonlyMap<string, PublicDeclaration>>;

export function surfaceOf(sources: Sources, tree: string): Surface {
  const packages = workspacePackages(tree);
  const packageAt = (path: string): Package => packages.find(({ folder }) => path.startsWith(join(tree, folder, '/')))!;
  const packageOf = (symbol: ts.Symbol): Package => packageAt(fileOf(symbol));
  const files = entryPointsOf(tree);
  const publicExports = sources.publicExports(tree);
  const entries = [...publicExports]
    .map(([entry, exports]) => {
      // The command line has no entry point, and is listed under its name.
      const owner = packages.find(({ name }) => name === entry) ?? packageAt(files.get(entry)!);
      return { entry, exports, owner, isClosed: closed.includes(entry) || closed.includes(owner.name) };
    })
    .sort((a, b) => Number(b.isClosed) - Number(a.isClosed) || (a.entry < b.entry ? -1 : 1));

  const surface = new Map<string, Map<string, PublicDeclaration>>();
  for (const { name, isPrivate } of packages) if (!isPrivate) surface.set(name, new Map());
  // The first entry point of its own package that exports a declaration lists its members. Closed
  // ones come first, because the open ones have deprecated aliases of their exports.
  const listed = new Set<ts.Symbol>();
  const listedAsClosed = new Set<ts.Symbol>();
  for (const { entry, exports, owner, isClosed } of entries) {
    const section = new Map<string, PublicDeclaration>();
    for (const [name, { symbol }] of exports) {
      const isHome = symbol.declarations?.some(isOurs) === true && packageOf(symbol) === owner && !listed.has(symbol);
      if (isHome) listed.add(symbol);
      if (isHome && isClosed) listedAsClosed.add(symbol);
      const readme = isGenerated(symbol) ? undefined : join(tree, owner.folder, 'README.md');
      section.set(name, { members: isHome ? membersOf(symbol) : [], isClosed, readme });
    }
    surface.set(entry, section);
  }

  const open = new Set<ts.Symbol>();
  for (const { exports, owner } of entries.filter(({ isClosed }) => !isClosed)) {
    const roots = [...exports.values()].map(({ symbol }) => symbol).filter((symbol) => !listedAsClosed.has(symbol));
    for (const symbol of reachable(sources, roots, listedAsClosed).keys())
      if (isTopLevel(symbol) && packageOf(symbol) === owner) open.add(symbol);
  }
  for (const symbol of reachable(sources, symbolsOf(publicExports)).keys()) {
    if (!isTopLevel(symbol) || listed.has(symbol)) continue;
    const title = `${packageOf(symbol).name}, not exported`;
    const section = surface.get(title) ?? new Map<string, PublicDeclaration>();
    // Two files may declare the same name.
    const namesake = section.get(symbol.name);
    const members = [...new Set([...membersOf(symbol), ...(namesake?.members ?? [])])];
    const isClosed = !open.has(symbol) && (namesake?.isClosed ?? true);
    surface.set(title, section.set(symbol.name, { members, isClosed }));
  }
  return surface;
}

const fileOf = (symbol: ts.Symbol): string => symbol.declarations?.[0]?.getSourceFile().fileName ?? '';
const isGenerated = (symbol: ts.Symbol): boolean => fileOf(symbol).includes('/src/generated/');

/** Whether it is one of our declarations, and neither a member nor a parameter of another. */
const isTopLevel = (symbol: ts.Symbol): boolean =>
  symbol.declarations?.some((node) => isOurs(node) && !ts.isSourceFile(node) && isStatement(node)) === true;
const isStatement = (node: ts.Node): boolean => ts.isSourceFile(node.parent) || ts.isVariableDeclaration(node);

function membersOf(symbol: ts.Symbol): string[] {
  const names = visibleNodesOf(symbol)
    .filter(isMember)
    .map((node) => nameOf(node).split('.').slice(1).join('.'))
    // Generated code describes each RPC with the same members.
    .filter((name) => !(isGenerated(symbol) && /^methods\.\w+\./.test(name)));
  return [...new Set(names.map((name) => name.replaceAll("'", '').replace('[Symbol.', '[')))];
}

function isMember(node: ts.Node): boolean {
  if (ts.isParameter(node)) return ts.isParameterPropertyDeclaration(node, node.parent);
  const isElement = ts.isClassElement(node) || ts.isTypeElement(node) || ts.isObjectLiteralElement(node);
  return (isElement || ts.isEnumMember(node)) && node.name !== undefined;
}

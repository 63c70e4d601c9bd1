/** Several trees in one TypeScript program, so that the compiler can relate their types. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { root } from '../workspace.mjs';
import { entryPointsOf } from './tree.js';

export interface Export {
  readonly symbol: ts.Symbol;
  /** False for `export type`, also of a class: programs cannot construct it. */
  readonly isValue: boolean;
}

/** The exports by name, for each entry point. */
export type Exports = ReadonlyMap<string, ReadonlyMap<string, Export>>;

export const symbolsOf = (exports: Exports): Set<ts.Symbol> =>
  new Set([...exports.values()].flatMap((each) => [...each.values()].map(({ symbol }) => symbol)));

/** Scripts see the error codes and the exit statuses of the command line, which exports nothing. */
const commandLine = { file: 'apps/cli/src/errors.ts', names: ['CommandErrorCode', 'exitStatus'] };

export class Sources {
  readonly checker: ts.TypeChecker;
  readonly #program: ts.Program;

  constructor(trees: readonly string[]) {
    const { compilerOptions } = JSON.parse(readFileSync(join(root, 'tsconfig.base.json'), 'utf8'));
    const { options } = ts.convertCompilerOptionsFromJson(compilerOptions, root);
    Object.assign(options, { customConditions: ['@commitlog/source'], typeRoots: [join(root, 'node_modules/@types')] });
    const host = ts.createCompilerHost(options);
    host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
    const files = trees.flatMap((tree) => [...entryPointsOf(tree).values(), join(tree, commandLine.file)]);
    this.#program = ts.createProgram(files, options, host);
    this.checker = this.#program.getTypeChecker();
  }

  /** What users may import, and what they see of the command line's errors. */
  publicExports(tree: string): Exports {
    const entries = [...entryPointsOf(tree)].filter(([name]) => !name.endsWith('/internal'));
    const errors = [...this.#exportsOf(join(tree, commandLine.file))].filter(([name]) =>
      commandLine.names.includes(name),
    );
    return new Map(entries.map(([name, file]) => [name, this.#exportsOf(file)])).set('@commitlog/cli', new Map(errors));
  }

  internalExports(tree: string): Exports {
    const entries = [...entryPointsOf(tree)].filter(([name]) => name.endsWith('/internal'));
    return new Map(entries.map(([name, file]) => [name, this.#exportsOf(file)]));
  }

  /** The files that the entry points of a tree import. */
  filesOf(tree: string): ts.SourceFile[] {
    return this.#program.getSourceFiles().filter((file) => isOurs(file) && file.fileName.startsWith(tree));
  }

  /** Follows imports and exports to the declaration. */
  resolve(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.checker.getAliasedSymbol(symbol) : symbol;
  }

  #exportsOf(path: string): Map<string, Export> {
    const file = this.#program.getSourceFile(path);
    const module = file && this.checker.getSymbolAtLocation(file);
    if (module === undefined) throw new Error(`expected a module at ${path}: correct the exports of its package`);
    return this.#exportsOfModule(module);
  }

  /** The exports of a namespace have names such as `logV1.Record`. */
  #exportsOfModule(module: ts.Symbol): Map<string, Export> {
    const values = this.checker.getTypeOfSymbol(module);
    const exports = new Map<string, Export>();
    for (const each of this.checker.getExportsOfModule(module)) {
      const symbol = this.resolve(each);
      if (symbol.declarations?.some(isHidden) || each.declarations?.some(isHidden)) continue;
      if (symbol.declarations?.some(ts.isSourceFile)) {
        for (const [name, inner] of this.#exportsOfModule(symbol)) exports.set(`${each.name}.${name}`, inner);
      } else exports.set(each.name, { symbol, isValue: values.getProperty(each.name) !== undefined });
    }
    return exports;
  }
}

/** Whether Commitlog declares it, and not a library. */
export const isOurs = (node: ts.Node): boolean => !node.getSourceFile().fileName.includes('/node_modules/');

export function isPrivate(node: ts.Node): boolean {
  const name = ts.getNameOfDeclaration(node as ts.Declaration);
  if (name !== undefined && ts.isPrivateIdentifier(name)) return true;
  return (ts.getCombinedModifierFlags(node as ts.Declaration) & ts.ModifierFlags.Private) !== 0;
}

/** Whether a declaration is private, or marked as internal. */
export function isHidden(node: ts.Node): boolean {
  const isMarked = (commented: ts.Node): boolean =>
    commented.getSourceFile().text.slice(commented.pos, commented.getStart()).includes('@internal');
  // The comment of a constant or of a re-export usually precedes the whole statement.
  const isInList = ts.isVariableDeclaration(node) || ts.isExportSpecifier(node);
  return isPrivate(node) || isMarked(node) || (isInList && isMarked(node.parent.parent));
}

/** The names of a declaration and of those around it, such as `Log.append.options`. */
export function nameOf(node: ts.Node): string {
  if (ts.isSourceFile(node)) return '';
  const { name } = node as ts.NamedDeclaration;
  return [nameOf(node.parent), name && !ts.isObjectBindingPattern(name) ? name.getText() : '']
    .filter(Boolean)
    .join('.');
}

/**
 * Compares the declarations of a release with the current ones.
 *
 * The compiler's assignability decides about primitives and the types of libraries. It cannot
 * decide about our own types: it rejects two copies of a class with private members and a union
 * that gained an error code, it accepts a removed optional member, and it blames every export that
 * leads to a change. So this file follows members and signatures, and names the declaration that
 * changed.
 */
import ts from 'typescript';
import { type Exports, isHidden, isOurs, isPrivate, nameOf } from './sources.js';

/** A type of the release, and the type that now has its place. */
interface Pair {
  readonly old: ts.Type;
  readonly now: ts.Type;
  /** Whether users make the values. Otherwise they receive them. */
  readonly isSupplied: boolean;
  /** The declaration that a break is reported for. */
  readonly name: string;
}

/** A break, or a named type that is compared later, and only once. */
type Finding = string | Pair;

export class Declarations {
  readonly #checker: ts.TypeChecker;
  readonly #onlyWeImplement: readonly string[];
  /** The pairs that are being compared. A recursive type ends here. */
  readonly #open: Pair[] = [];
  /** The named types that have been compared, by their type in the release. */
  readonly #done = new Map<ts.Type, Pair[]>();
  /** The types of the release whose values users receive somewhere. */
  readonly #received = new Set<ts.Type>();

  /** @param onlyWeImplement names of the types that may gain required members */
  constructor(checker: ts.TypeChecker, onlyWeImplement: readonly string[]) {
    this.#checker = checker;
    this.#onlyWeImplement = onlyWeImplement;
  }

  breaks(released: Exports, current: Exports): string[] {
    const values: Finding[] = [];
    const types: Pair[] = [];
    for (const [entry, exports] of released) {
      for (const [name, { symbol, isValue }] of exports) {
        const now = current.get(entry)?.get(name);
        if (now === undefined || (isValue && !now.isValue)) {
          values.push(`${entry} ${name}: is not exported`);
          continue;
        }
        const pair = (typeOf: (symbol: ts.Symbol) => ts.Type): Pair => ({
          name: symbol.name,
          isSupplied: false,
          old: typeOf(symbol),
          now: typeOf(now.symbol),
        });
        if (isValue) values.push(pair((each) => this.#checker.getTypeOfSymbol(each)));
        if (symbol.flags & ts.SymbolFlags.Type) types.push(pair((each) => this.#checker.getDeclaredTypeOfSymbol(each)));
      }
    }
    const breaks = this.#follow(values);
    // Users may write a value of any exported type, and read it unless functions only take it.
    const supplied = types
      .filter(({ old }) => !old.isClass() && !isTypeOfConstant(old))
      .map((pair) => ({ ...pair, isSupplied: true }));
    const read = types.filter(({ old }) => this.#received.has(old) || !this.#done.has(old));
    return [...breaks, ...this.#follow([...supplied, ...read])];
  }

  #follow(findings: Finding[]): string[] {
    // The loop also visits the findings that it appends.
    for (const pair of findings) {
      if (isBreak(pair)) continue;
      const done = this.#done.get(pair.old) ?? [];
      if (done.some((other) => isSame(pair, other))) continue;
      this.#done.set(pair.old, [...done, pair]);
      findings.push(...this.#contents(pair));
    }
    return findings.filter(isBreak);
  }

  #compare(pair: Pair): Finding[] {
    if (areNamesakes(pair.old, pair.now)) return [{ ...pair, name: ownNameOf(pair.old)! }];
    return this.#compareNow(pair);
  }

  #compareNow(pair: Pair): Finding[] {
    if (pair.old === pair.now || this.#open.some((other) => isSame(pair, other))) return [];
    this.#open.push(pair);
    const findings = this.#contents(pair);
    this.#open.pop();
    return findings;
  }

  #contents(pair: Pair): Finding[] {
    const { old, now, isSupplied } = pair;
    if (!isSupplied) this.#received.add(old);
    // The meaning of a type parameter is known only where it has an argument.
    if (old.flags & ts.TypeFlags.Any || (isGeneric(old) && isGeneric(now)) || isGenericMapping(old)) return [];
    if (!isSupplied && old.flags & (ts.TypeFlags.Void | ts.TypeFlags.Unknown)) return [];
    if (old.isUnion() || now.isUnion()) return this.#alternatives(pair);
    const [before, after] = [this.#libraryType(old), this.#libraryType(now)];
    if (before !== undefined && after !== undefined && before.kind === after.kind) {
      return before.items.flatMap((item, index) => this.#compare({ ...pair, old: item, now: after.items[index]! }));
    }
    if (isObject(old) && isObject(now) && before === undefined && after === undefined) return this.#object(pair);
    const fits = isSupplied ? this.#checker.isTypeAssignableTo(old, now) : this.#checker.isTypeAssignableTo(now, old);
    return fits ? [] : [this.#changed(pair)];
  }

  /** A union keeps its alternatives. One that users receive may gain more of the same kind. */
  #alternatives(pair: Pair): Finding[] {
    const [before, after] = [alternativesOf(pair.old), alternativesOf(pair.now)];
    if (!pair.isSupplied && isObject(pair.now)) return best(before.map((old) => this.#compare({ ...pair, old })));
    const findings = before.flatMap((old) => {
      if (after.includes(old)) return [];
      if (old.isLiteral()) {
        const isKept = this.#checker.isTypeAssignableTo(old, pair.now);
        return isKept ? [] : [`${pair.name}: lacks ${this.#checker.typeToString(old)}`];
      }
      if (!pair.isSupplied && !isObject(old)) return [];
      const namesake = after.find((now) => areNamesakes(old, now));
      if (namesake !== undefined && before.length > 1) return this.#compare({ ...pair, old, now: namesake });
      const alike = after.filter((now) => this.#isAlike(old, now));
      return best((alike.length > 0 ? alike : after).map((now) => this.#compareNow({ ...pair, old, now })));
    });
    const isSurprising = !pair.isSupplied && after.some((now) => !before.some((old) => this.#isAlike(old, now)));
    return isSurprising ? [...findings, this.#changed(pair)] : findings;
  }

  #object(given: Pair): Finding[] {
    const pair = { ...given, isSupplied: given.isSupplied && !this.#isMadeByUs(given.old) };
    // A parameter of type `Log` may become one that needs only a part of a log.
    const mayNeedLess = given.isSupplied && ownNameOf(pair.old) !== undefined && !areNamesakes(pair.old, pair.now);
    const [before, after] = [membersOf(pair.old), membersOf(pair.now)];
    const findings = [ts.SignatureKind.Call, ts.SignatureKind.Construct].flatMap((kind) => this.#overloads(pair, kind));
    for (const [key, old] of before) {
      const now = after.get(key);
      if (now !== undefined) findings.push(...this.#member(pair, old, now));
      else if (!mayNeedLess || isOptional(old)) findings.push(`${memberName(old, pair)}: is gone`);
    }
    for (const [key, now] of after) {
      if (pair.isSupplied && !before.has(key) && !isOptional(now))
        findings.push(`${memberName(now, pair)}: is now required`);
    }
    const [old, now] = [pair.old.getStringIndexType(), pair.now.getStringIndexType()];
    if (old === undefined) return findings;
    return [...findings, ...(now === undefined ? [this.#changed(pair)] : this.#compare({ ...pair, old, now }))];
  }

  #member(owner: Pair, old: ts.Symbol, now: ts.Symbol): Finding[] {
    const name = memberName(old, owner);
    if (owner.isSupplied && isOptional(old) && !isOptional(now)) return [`${name}: is now required`];
    if (!owner.isSupplied && !isOptional(old) && isOptional(now)) return [`${name}: is now optional`];
    return this.#compare({
      ...owner,
      name,
      old: this.#checker.getTypeOfSymbol(old),
      now: this.#checker.getTypeOfSymbol(now),
    });
  }

  /** Each overload of the release needs one that serves its callers. */
  #overloads(pair: Pair, kind: ts.SignatureKind): Finding[] {
    const overloadsOf = (type: ts.Type): ts.Signature[] =>
      this.#checker
        .getSignaturesOfType(type, kind)
        .filter(({ declaration }) => !(declaration && isHidden(declaration)));
    const after = overloadsOf(pair.now);
    return overloadsOf(pair.old).flatMap((old) =>
      after.length === 0
        ? [`${pair.name}: cannot be called`]
        : best(after.map((now) => this.#signature(pair, old, now))),
    );
  }

  /** Users supply the arguments of a function that they receive, and the reverse. */
  #signature({ name, isSupplied }: Pair, old: ts.Signature, now: ts.Signature): Finding[] {
    const findings = this.#compare({ name, isSupplied, old: old.getReturnType(), now: now.getReturnType() });
    for (let index = 0; index < Math.max(old.parameters.length, now.parameters.length); index++) {
      const [before, after] = [old.parameters[index], now.parameters[index]];
      const argument = `${name}(argument ${index + 1})`;
      if (after === undefined) findings.push(`${argument}: is gone`);
      else if (!isSupplied && this.#isRequired(after) && !this.#isRequired(before))
        findings.push(`${argument}: is now required`);
      else if (before !== undefined) {
        const types = { old: old.getTypeParameterAtPosition(index), now: now.getTypeParameterAtPosition(index) };
        findings.push(...this.#compare({ ...types, name: argument, isSupplied: !isSupplied }));
      }
    }
    return findings;
  }

  #isRequired(parameter: ts.Symbol | undefined): boolean {
    const node = parameter?.valueDeclaration;
    return (
      node !== undefined && ts.isParameter(node) && !node.dotDotDotToken && !this.#checker.isOptionalParameter(node)
    );
  }

  /**
   * An array, a tuple, or a class or an interface of a library, such as `Promise`, with its type
   * arguments.
   */
  #libraryType(type: ts.Type): { readonly kind: unknown; readonly items: readonly ts.Type[] } | undefined {
    if (!(type.flags & ts.TypeFlags.Object) || type.getSymbol()?.declarations?.some(isOurs)) return undefined;
    const reference = type as ts.TypeReference;
    if (!(reference.objectFlags & ts.ObjectFlags.Reference))
      return type.isClassOrInterface() ? { kind: type, items: [] } : undefined;
    const items = this.#checker.getTypeArguments(reference).slice(0, reference.target.typeParameters?.length ?? 0);
    return { kind: this.#checker.isArrayType(type) ? 'array' : reference.target, items };
  }

  /** Whether both are objects, both type parameters, or both values of one primitive type. */
  #isAlike(old: ts.Type, now: ts.Type): boolean {
    if (isObject(now)) return isObject(old);
    if (isGeneric(now)) return isGeneric(old);
    return this.#checker.isTypeAssignableTo(now, this.#checker.getBaseTypeOfLiteralType(old));
  }

  /** Only its constructor makes an instance of a class with private members. */
  #isMadeByUs(type: ts.Type): boolean {
    const hasPrivateMember = type.getProperties().some(({ declarations }) => declarations?.some(isPrivate));
    return hasPrivateMember || this.#onlyWeImplement.includes(ownNameOf(type) ?? '');
  }

  #changed({ name, old, now }: Pair): string {
    return `${name}: was ${this.#checker.typeToString(old)}, is ${this.#checker.typeToString(now)}`;
  }
}

const isBreak = (finding: Finding): finding is string => typeof finding === 'string';
const isSame = (a: Pair, b: Pair): boolean => a.old === b.old && a.now === b.now && a.isSupplied === b.isSupplied;
const isOptional = (member: ts.Symbol): boolean => (member.flags & ts.SymbolFlags.Optional) !== 0;
const isGeneric = (type: ts.Type): boolean => (type.flags & ts.TypeFlags.InstantiableNonPrimitive) !== 0;
const isGenericMapping = (type: ts.Type): boolean =>
  ((type as ts.ObjectType).objectFlags & ts.ObjectFlags.Mapped) !== 0 &&
  type.getProperties().length === 0 &&
  type.aliasTypeArguments?.some(isGeneric) === true;
/** Such as `typeof LogDefinition`, which has one value. */
const isTypeOfConstant = (type: ts.Type): boolean =>
  ((type.getSymbol()?.flags ?? 0) & ts.SymbolFlags.ObjectLiteral) !== 0;
const isObject = (type: ts.Type): boolean =>
  type.isIntersection()
    ? type.types.every((each) => isObject(each) || isGeneric(each))
    : (type.flags & ts.TypeFlags.Object) !== 0;
const alternativesOf = (type: ts.Type): readonly ts.Type[] => (type.isUnion() ? type.types : [type]);
const areNamesakes = (a: ts.Type, b: ts.Type): boolean => ownNameOf(a) !== undefined && ownNameOf(a) === ownNameOf(b);

/** The findings of the candidate that breaks least. */
const best = (candidates: readonly Finding[][]): Finding[] =>
  candidates.reduce((a, b) => (b.filter(isBreak).length < a.filter(isBreak).length ? b : a));

/** The name of one of our interfaces, classes or type aliases. */
function ownNameOf(type: ts.Type): string | undefined {
  const symbol = type.aliasSymbol ?? type.getSymbol();
  const isNamed =
    symbol !== undefined && symbol.flags & (ts.SymbolFlags.TypeAlias | ts.SymbolFlags.Class | ts.SymbolFlags.Interface);
  return isNamed && symbol.declarations?.some(isOurs) ? symbol.name : undefined;
}

function membersOf(type: ts.Type): Map<string, ts.Symbol> {
  const visible = type
    .getProperties()
    .filter(({ name, declarations }) => name !== 'prototype' && !declarations?.some(isHidden));
  // The name of a member whose key is a symbol ends with a number that differs between the trees.
  return new Map(visible.map((member) => [member.name.replace(/@\d+$/, ''), member]));
}

function memberName(member: ts.Symbol, owner: Pair): string {
  const declaration = member.declarations?.find(isOurs);
  return declaration === undefined ? `${owner.name}.${member.name}` : nameOf(declaration);
}

/*
 * Regular expressions in the syntax of RE2, for the names of topics, which are ASCII. A client
 * chooses the pattern, so all work is bounded. JavaScript's own expressions backtrack, and the
 * library re2js can take most of a minute to compile 1,000 characters. The method is that of Russ
 * Cox, "Regular Expression Matching Can Be Simple And Fast".
 */
import { KafkaError } from '@commitlog/kafka';

export const patternLimits = { characters: 4096, states: 4096, depth: 100, repeats: 1000 } as const;

/** Which of the 128 characters it contains. */
type Characters = readonly boolean[];
type Assertion = (name: string, at: number) => boolean;

type Node =
  | { readonly characters: Characters }
  | { readonly assertion: Assertion }
  | { readonly sequence: readonly Node[] }
  | { readonly choice: readonly Node[] }
  | { readonly repeated: Node; readonly min: number; readonly max: number };

/** Without `characters`, it leads to the next states without reading one. */
interface State {
  readonly characters?: Characters;
  readonly assertion?: Assertion;
  readonly next: number[];
}

const ascii = Array.from({ length: 128 }, (_, code) => String.fromCharCode(code));
const matching = (expression: RegExp): Characters => ascii.map((character) => expression.test(character));
const between = (low: number, high: number): Characters => ascii.map((_, code) => low <= code && code <= high);

const namedClasses = new Map(
  Object.entries({
    ...{ alnum: /[^\W_]/, alpha: /[A-Za-z]/, ascii: /./s, blank: /[\t ]/, cntrl: /[^ -~]/, digit: /\d/ },
    ...{ graph: /[!-~]/, lower: /[a-z]/, print: /[ -~]/, punct: /[!-/:-@[-`{-~]/, space: /\s/ },
    ...{ upper: /[A-Z]/, word: /\w/, xdigit: /[\dA-Fa-f]/ },
  }).map(([name, expression]) => [name, matching(expression)]),
);
const perlClasses: Readonly<Record<string, string>> = { d: 'digit', s: 'space', w: 'word' };
const controls: Readonly<Record<string, number>> = { a: 7, t: 9, n: 10, v: 11, f: 12, r: 13 };
const unicodeClasses = new Map<string, Characters>();

const isStart: Assertion = (_, at) => at === 0;
const isEnd: Assertion = (name, at) => at === name.length;
const isBoundary: Assertion = (name, at) => /\w/.test(name[at - 1] ?? '') !== /\w/.test(name[at] ?? '');
/** Names have no line breaks, so the flags `m` and `s` change nothing. */
const assertions: Readonly<Record<string, Assertion>> = {
  ...{ '^': isStart, '\\A': isStart, $: isEnd, '\\z': isEnd },
  ...{ '\\b': isBoundary, '\\B': (name, at) => !isBoundary(name, at) },
};

/** A pattern that must match a whole name, as in Kafka. */
export class TopicPattern {
  /** The first one accepts. */
  readonly #states: State[] = [{ next: [] }];
  readonly #start: number;

  /** @throws KafkaError `INVALID_REGULAR_EXPRESSION` */
  constructor(text: string) {
    if (text.length > patternLimits.characters) throw invalid(`at most ${patternLimits.characters} characters`);
    this.#start = this.#compile(new Parser(text).parse(), 0);
  }

  /** A match takes at most this many steps for each character. */
  get size(): number {
    return this.#states.length;
  }

  matches(name: string): boolean {
    const states = this.#states;
    const visitedAt = new Int32Array(states.length).fill(-1);
    let pending = [this.#start];
    for (let at = 0; at <= name.length; at += 1) {
      const following: number[] = [];
      for (let index = pending.pop(); index !== undefined; index = pending.pop()) {
        if (visitedAt[index] === at) continue;
        visitedAt[index] = at;
        const { characters, assertion, next } = states[index]!;
        if (characters?.[name.charCodeAt(at)]) following.push(next[0]!);
        else if (characters === undefined && assertion?.(name, at) !== false) pending.push(...next);
      }
      pending = following;
    }
    return visitedAt[0] === name.length;
  }

  /** Each call adds a state, which bounds the work. @returns the state before `node` */
  #compile(node: Node, next: number): number {
    if ('choice' in node) return this.#add({ next: node.choice.map((each) => this.#compile(each, next)) });
    if ('sequence' in node) {
      return this.#add({ next: [node.sequence.reduceRight((rest, each) => this.#compile(each, rest), next)] });
    }
    if (!('repeated' in node)) return this.#add({ ...node, next: [next] });
    const { repeated, min, max } = node;
    let first = this.#add({ next: [next] });
    if (max === Number.POSITIVE_INFINITY) this.#states[first]!.next.push(this.#compile(repeated, first));
    else
      for (let count = min; count < max; count += 1)
        first = this.#add({ next: [next, this.#compile(repeated, first)] });
    for (let count = 0; count < min; count += 1) first = this.#compile(repeated, first);
    return first;
  }

  #add(state: State): number {
    if (this.#states.length >= patternLimits.states) throw invalid('a smaller expression, with fewer repetitions');
    return this.#states.push(state) - 1;
  }
}

class Parser {
  readonly #text: string;
  #at = 0;
  #ignoresCase = false;

  constructor(text: string) {
    this.#text = text;
  }

  parse(): Node {
    const node = this.#choice(0);
    if (this.#at < this.#text.length) throw this.#expected('"(" before ")"');
    return node;
  }

  #choice(depth: number): Node {
    if (depth > patternLimits.depth) throw this.#expected(`at most ${patternLimits.depth} nested groups`);
    const choice: Node[] = [];
    do {
      const sequence: Node[] = [];
      while (!this.#take(/(?=[|)]|$)/y)) {
        const atoms = this.#atoms(depth);
        const last = atoms.pop();
        if (last !== undefined) sequence.push(...atoms, this.#repetitionOf(last));
      }
      choice.push({ sequence });
    } while (this.#take(/\|/y));
    return { choice };
  }

  #repetitionOf(repeated: Node): Node {
    const found = this.#take(/(?:([*+?])|\{(\d+)(?:,(\d*))?\})\??/y);
    if (found === undefined) return repeated;
    const [, sign, low = sign === '+' ? '1' : '0', high = sign === undefined ? low : sign === '?' ? '1' : ''] = found;
    const [min, max] = [Number(low), high === '' ? Number.POSITIVE_INFINITY : Number(high)];
    if (min <= max && Number(high || low) <= patternLimits.repeats) return { repeated, min, max };
    throw this.#expected(`a number of repetitions up to ${patternLimits.repeats}, the lower one first`);
  }

  /** Usually one. Flags give none, and quoted text several. */
  #atoms(depth: number): Node[] {
    if (this.#take(/[*+?]|\{\d+(,\d*)?\}/y)) throw this.#expected('something to repeat');
    if (this.#take(/\(/y)) return this.#group(depth);
    const assertion = this.#take(/[$^]|\\[ABbz]/y);
    if (assertion) return [{ assertion: assertions[assertion[0]]! }];
    const quoted = this.#take(/\\Q(.*?)(?:\\E|$)/sy);
    if (quoted) return Array.from(quoted[1]!, (each) => ({ characters: this.#only(each.codePointAt(0)!) }));
    if (this.#take(/\./y)) return [{ characters: namedClasses.get('ascii')! }];
    return [
      { characters: this.#take(/\[/y) ? this.#class() : (this.#escapedClass() ?? this.#only(this.#character())) },
    ];
  }

  #group(depth: number): Node[] {
    const outside = this.#ignoresCase;
    const [, on = '', off = '', end] = this.#take(/\?([imsU]*)(?:-([imsU]+))?([:)])/y) ?? [];
    this.#ignoresCase = (outside || on.includes('i')) && !off.includes('i');
    if (end === ')') return [];
    if (end === undefined && !this.#take(/\?P?<\w+>|(?!\?)/y)) throw this.#expected('flags or a name after "(?"');
    const node = this.#choice(depth + 1);
    if (!this.#take(/\)/y)) throw this.#expected('")"');
    this.#ignoresCase = outside;
    return [node];
  }

  #class(): Characters {
    const isNegated = this.#take(/\^/y) !== undefined;
    const parts: Characters[] = [];
    do parts.push(this.#posixClass() ?? this.#escapedClass() ?? this.#range());
    while (!this.#take(/\]/y));
    return ascii.map((_, code) => parts.some((part) => part[code]) !== isNegated);
  }

  #range(): Characters {
    const low = this.#character();
    const high = this.#take(/-(?!\])/y) ? this.#character() : low;
    if (high < low) throw this.#expected('the lower end of a range first');
    return this.#cased(between(low, high));
  }

  #posixClass(): Characters | undefined {
    const [, negation, name] = this.#take(/\[:(\^?)(\w*):\]/y) ?? [];
    return name === undefined ? undefined : this.#known(namedClasses.get(name), negation === '^');
  }

  #escapedClass(): Characters | undefined {
    const [, perl] = this.#take(/\\([dsw])/iy) ?? [];
    if (perl !== undefined) return this.#known(namedClasses.get(perlClasses[perl.toLowerCase()]!), perl < 'a');
    const [, p, letter, negation, name = letter] = this.#take(/\\(p)(?:(\w)|\{(\^?)(\w+)\})/iy) ?? [];
    return name === undefined ? undefined : this.#known(unicodeClassOf(name), (p === 'P') !== (negation === '^'));
  }

  #known(characters: Characters | undefined, isNegated: boolean): Characters {
    if (characters === undefined) throw this.#expected('the name of a class of characters');
    return this.#cased(characters).map((isIn) => isIn !== isNegated);
  }

  /** @returns its code point */
  #character(): number {
    const plain = this.#take(/[^\\]|\\[^\dA-Za-z\P{ASCII}]/uy)?.[0];
    if (plain !== undefined) return plain.codePointAt(plain[0] === '\\' ? 1 : 0)!;
    const [, control, octal, short, long] =
      this.#take(/\\(?:([afnrtv])|(0[0-7]{0,2}|[1-7][0-7]{1,2})|x([\da-fA-F]{2})|x\{([\da-fA-F]{1,6})\})/y) ?? [];
    if (control !== undefined) return controls[control]!;
    if (octal !== undefined) return Number.parseInt(octal, 8);
    if ((short ?? long) !== undefined) return Number.parseInt((short ?? long)!, 16);
    throw this.#expected(this.#at < this.#text.length ? 'a known escape sequence' : '"]"');
  }

  #only(code: number): Characters {
    return this.#cased(between(code, code));
  }

  #cased(characters: Characters): Characters {
    if (!this.#ignoresCase) return characters;
    const letters = namedClasses.get('alpha')!;
    return characters.map((isIn, code) => isIn || (letters[code]! && characters[code ^ 32]!));
  }

  /** @param token a sticky expression */
  #take(token: RegExp): RegExpExecArray | undefined {
    token.lastIndex = this.#at;
    const found = token.exec(this.#text) ?? undefined;
    if (found !== undefined) this.#at = token.lastIndex;
    return found;
  }

  #expected(what: string): KafkaError {
    return invalid(`${what} at position ${this.#at}`);
  }
}

/** A category such as `Lu`, or a script such as `Latin`. */
function unicodeClassOf(name: string): Characters | undefined {
  for (const property of unicodeClasses.has(name) ? [] : [name, `Script=${name}`]) {
    try {
      unicodeClasses.set(name, matching(new RegExp(`\\p{${property}}`, 'u')));
      break;
    } catch {
      // It is not a property of this kind.
    }
  }
  return unicodeClasses.get(name);
}

function invalid(expected: string): KafkaError {
  return new KafkaError('INVALID_REGULAR_EXPRESSION', `the pattern of topics (RE2) is invalid: expected ${expected}`);
}

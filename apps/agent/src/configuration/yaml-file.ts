import { type Document, isAlias, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument, type YAMLMap } from 'yaml';
import { isSettingPath, settingPaths } from './names.js';
import { type Misplaced, Source, type Written } from './sources.js';

const aliasesMax = 100;

/**
 * A file that is not YAML, or not settings. Nothing else can be said about such a configuration.
 */
export type UnreadableFile = Omit<Misplaced, 'path'>;

/**
 * Reads the settings of a YAML file. Anchors, aliases and merge keys (`<<`) work. A key that is not
 * a setting's is ignored if it begins with `x-` or if its value has an anchor: it is there to be
 * referred to.
 *
 * @param name the file's name in messages
 */
export function fromYaml(content: string, name: string): Source | UnreadableFile {
  const lines = new LineCounter();
  const document = parseDocument(content, { lineCounter: lines, merge: true });
  const originAt = (offset: number): string => `${name}:${lines.linePos(offset).line}`;
  const [error] = document.errors;
  if (error !== undefined) {
    const isMultiple = error.code === 'MULTIPLE_DOCS';
    const value = isMultiple ? 'a second document' : error.message.split('\n')[0]!.replace(/ at line .*$/, '');
    return { value, origin: originAt(error.pos[0]), expected: isMultiple ? 'one YAML document' : 'YAML' };
  }
  try {
    // Finds aliases without an anchor, merge keys that merge no map, and files whose aliases
    // multiply.
    document.toJS({ maxAliasCount: aliasesMax });
  } catch (cause) {
    return { value: (cause as Error).message, origin: name, expected: 'YAML' };
  }
  const { contents } = document;
  const source = new Source(name);
  if (isMap(contents)) new Reader(document, source, originAt).read(contents, '');
  else if (contents !== null) {
    return { value: content.slice(0, 100), origin: `${name}:1`, expected: 'settings, each as "path: value"' };
  }
  return source;
}

interface Entry {
  readonly key: string;
  readonly value: unknown;
  readonly offset: number;
}

class Reader {
  readonly #document: Document;
  readonly #source: Source;
  readonly #originAt: (offset: number) => string;

  constructor(document: Document, source: Source, originAt: (offset: number) => string) {
    this.#document = document;
    this.#source = source;
    this.#originAt = originAt;
  }

  /** Reads the settings of a map whose own path is `prefix`: empty, or with a dot at its end. */
  read(map: YAMLMap, prefix: string): void {
    for (const { key, value, offset } of this.#entries(map)) {
      const path = `${prefix}${key}`;
      const origin = this.#originAt(offset);
      const node = this.#resolved(value);
      const isGroup = settingPaths.some((each) => each.startsWith(`${path}.`));
      if (isMap(node) && isGroup) this.read(node, `${path}.`);
      else if (isSettingPath(path)) {
        const written = this.#written(node);
        // A key without a value sets nothing.
        if (written !== undefined) this.#source.set(path, { ...written, origin });
      } else if (!isTemplate(key, value)) {
        const found = { path, value: this.#written(node)?.value, origin };
        if (isGroup) this.#source.misplaced.push({ ...found, expected: 'settings below it' });
        else this.#source.refuse(found, 'the path of a setting that --help lists', String);
      }
    }
  }

  /**
   * The entries of a map. Its own keys override those that `<<` merges, and earlier merged maps
   * override later ones.
   */
  #entries(map: YAMLMap, entries: Map<string, Entry> = new Map(), seen: Set<YAMLMap> = new Set()): Iterable<Entry> {
    // One map may be merged many times over.
    if (seen.has(map)) return [];
    seen.add(map);
    const merged: unknown[] = [];
    for (const { key: node, value } of map.items) {
      const key = isScalar(node) ? (node.source ?? String(node.value)) : String(node);
      const offset = (node as { range?: [number] }).range?.[0] ?? 0;
      if (key === '<<') merged.push(this.#resolved(value));
      else if (!entries.has(key)) entries.set(key, { key, value, offset });
    }
    for (const node of merged.flatMap((each) => (isSeq(each) ? each.items : [each]))) {
      const source = this.#resolved(node);
      if (isMap(source)) this.#entries(source, entries, seen);
    }
    return entries.values();
  }

  #resolved(node: unknown): unknown {
    return isAlias(node) ? node.resolve(this.#document) : node;
  }

  #written(node: unknown): Omit<Written, 'origin'> | undefined {
    if (!isNode(node)) return undefined;
    const value: unknown = node.toJS(this.#document) ?? undefined;
    if (value === undefined) return undefined;
    return isScalar(node) && node.source !== undefined ? { value, spelling: node.source } : { value };
  }
}

function isTemplate(key: string, value: unknown): boolean {
  return key.startsWith('x-') || (isNode(value) && !isAlias(value) && value.anchor !== undefined);
}

import { Buffer, isUtf8 } from 'node:buffer';

/** The last record of a key in one partition. */
export interface Row {
  readonly partition: number;
  readonly offset: number;
  /** Append time, in ms since 1970. */
  readonly timeMs: number;
  /**
   * The encoded value, with one character for each byte. A `Buffer` would take more memory, and
   * keep the whole pool that it was cut from.
   */
  readonly value: string;
}

/** Roughly the memory of a row and of its places in two maps. */
const rowOverheadBytes = 200;

/** What a row counts towards the limit of its table. */
export function bytesOfRow(key: string, row: { readonly value: { readonly length: number } } | undefined): number {
  return row === undefined ? 0 : key.length + row.value.length + rowOverheadBytes;
}

/** Different bytes give different keys, also if they are not UTF-8. It escapes as in PEP 383. */
export function keyOf(bytes: Buffer): string {
  const text = bytes.toString();
  if (!text.includes('\uFFFD') || isUtf8(bytes)) return text;
  return bytes.toString('latin1').replace(/[\x80-\xff]/g, (byte) => String.fromCharCode(0xdc00 + byte.charCodeAt(0)));
}

/** The reverse of {@link keyOf}; `undefined` if no bytes give this key. */
export function bytesOfKey(key: string): Buffer | undefined {
  // Latin-1 keeps the lower byte of each character.
  const bytes = Buffer.from(key, /\p{Surrogate}/u.test(key) ? 'latin1' : 'utf8');
  return keyOf(bytes) === key ? bytes : undefined;
}

/**
 * The row that a table shows for each key. Producers with different partitioners can put one key
 * into several partitions. Its newest record counts, so all tables of a log agree.
 */
export class ShownRows {
  readonly byKey: Map<string, Row> = new Map();
  readonly #partitions: readonly { readonly rows: ReadonlyMap<string, Row> }[];
  readonly #tombstones: { hides(key: string, row: Row): boolean };
  /** The keys that are in several partitions, or whose row is hidden. */
  readonly #spread = new Set<string>();

  constructor(
    partitions: readonly { readonly rows: ReadonlyMap<string, Row> }[],
    tombstones: { hides(key: string, row: Row): boolean },
  ) {
    this.#partitions = partitions;
    this.#tombstones = tombstones;
    for (const [partition, { rows }] of partitions.entries()) {
      for (const key of rows.keys()) this.update(key, partition);
    }
  }

  /** The rows of a key, in the order of their partitions. */
  allOf(key: string): Row[] {
    if (this.#spread.has(key)) return this.#partitions.flatMap(({ rows }) => rows.get(key) ?? []);
    const row = this.byKey.get(key);
    return row === undefined ? [] : [row];
  }

  /** Call this before the rows of a key change without an `update` for each. */
  spread(key: string): void {
    this.#spread.add(key);
  }

  /** Call this when the row of a key in a partition has changed. @returns the row to show now */
  update(key: string, partition: number): Row | undefined {
    let row = this.#partitions[partition]!.rows.get(key);
    if ((this.byKey.get(key)?.partition ?? partition) !== partition) this.#spread.add(key);
    if (this.#spread.has(key)) {
      const all = this.allOf(key);
      if (all.length < 2) this.#spread.delete(key);
      row = all.reduce((newest, each) => (each.timeMs > newest!.timeMs ? each : newest), all[0]);
    }
    if (row !== undefined && this.#tombstones.hides(key, row)) {
      this.#spread.add(key);
      row = undefined;
    }
    if (row === undefined) this.byKey.delete(key);
    else this.byKey.set(key, row);
    return row;
  }
}

/** The first and the last version. */
export type Versions = readonly [number, number];

export type Primitive =
  'bool' | 'int8' | 'int16' | 'int32' | 'int64' | 'float64' | 'uuid' | 'string' | 'bytes' | 'records';

/** A row of the generated field table. */
export interface Field {
  readonly name: string;
  readonly type: Primitive | readonly Field[];
  readonly isArray?: boolean;
  /** Default: all versions of the enclosing structure. */
  readonly versions?: Versions;
  /** The first version that allows null. */
  readonly nullableFrom?: number;
  /** Without one: zero, false or empty. */
  readonly default?: number | boolean | null;
}

/** A kind of request, with its response. */
export interface Api {
  readonly key: number;
  readonly versions: Versions;
  /** The first version with varint lengths and tagged fields (KIP-482). */
  readonly flexibleFrom: number;
  readonly request: readonly Field[];
  readonly response: readonly Field[];
}

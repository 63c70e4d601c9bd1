import { isTombstone, records } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import type { Caller, ReadOptions } from '../../../src/index.js';
import { KeyIndexes } from '../../../src/reads/key-index/key-indexes.js';
import { KeyLookups, type KeyLookupsComponents } from '../../../src/reads/key-lookups.js';
import { readReplica } from '../../../src/reads/replica-reads.js';
import { caller } from '../../test-broker.js';

/** The lookups and indexes of a node, on replicas that a test passes in. */
export class IndexedNode {
  readonly indexes: KeyIndexes;
  /** All memory that its indexes have allocated, the newest last. */
  readonly memory: Int32Array[] = [];
  readonly warnings: string[] = [];
  /** The number of ranges that its lookups have read. */
  scans = 0;
  /** Of its lookups. */
  deadlineMs = Number.POSITIVE_INFINITY;
  readonly #clock: Clock;

  constructor(clock: Clock, keyIndexBytesMax?: number) {
    this.#clock = clock;
    this.indexes = new KeyIndexes({
      ...{ clock, keyIndexBytesMax, random: new SeededRandom('indexes') },
      logger: { warn: (_, message) => void this.warnings.push(message) },
      newWords: (length) => this.memory[this.memory.push(new Int32Array(length)) - 1]!,
    });
  }

  /** @returns the record as `textOf` prints it, such as `7:a=1` */
  async find(replica: ServedLog, key: string, bytesMax?: number): Promise<string | undefined> {
    const read = (_call: unknown, options: ReadOptions, { signal }: Caller) => {
      if (options.from !== 'end') this.scans += 1;
      return readReplica(replica, options, { signal, stalls: undefined });
    };
    const router = {
      read: (_log: string, _caller: unknown, { here }: { here: (replica: object, found: object) => unknown }) =>
        here(replica, {}),
    };
    const components = { reader: { read }, router, indexes: this.indexes, clock: this.#clock };
    const lookups = new KeyLookups(components as unknown as KeyLookupsComponents);
    const ownCaller = { ...caller, deadlineMs: this.deadlineMs, signal: new AbortController().signal };
    const found = await lookups.find(['state'], { key: Buffer.from(key), bytesMax }, ownCaller);
    const [record] = found === undefined ? [] : records(found.batch);
    return record && `${record.offset}:${record.key}${isTombstone(record) ? '' : `=${record.value}`}`;
  }
}

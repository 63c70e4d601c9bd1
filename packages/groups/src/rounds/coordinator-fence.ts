import type { SystemStore } from '@commitlog/cluster';
import { KvError, type Operation } from '@commitlog/kv';
import { groupKeys } from '../state/group-records.js';

/** Maximum number of operations in a transaction, together with its condition. */
const operationsMaxDefault = 1000;
/** Maximum size of their keys and values in bytes, so that they fit into an entry of 1 MiB. */
const bytesMax = 512 * 1024;

/**
 * The right to coordinate the consumer groups. One node has it at a time, and takes it by writing
 * the key `coordinator`. From then on, all writes and answers of the former coordinator fail,
 * because they expect the former revision of that key.
 */
export class CoordinatorFence {
  readonly #store: SystemStore;
  readonly #node: string;
  readonly #operationsMax: number;
  #revision: number | undefined;

  constructor(node: string, store: SystemStore, operationsMax: number = operationsMaxDefault) {
    this.#operationsMax = operationsMax;
    this.#node = node;
    this.#store = store;
  }

  get isHeld(): boolean {
    return this.#revision !== undefined;
  }

  /** The revision with which this node has taken the right; 0 if it does not have it. */
  get revision(): number {
    return this.#revision ?? 0;
  }

  /** Whether {@link write} would take one transaction. */
  isAtomic(operations: readonly Operation[]): boolean {
    return partsOf(operations, this.#operationsMax).length <= 1;
  }

  /** Makes this node the coordinator. */
  async take(): Promise<void> {
    const put = { kind: 'put', key: groupKeys.coordinator, value: Buffer.from(this.#node) } as const;
    this.#revision = (await this.#store.transact({ do: [put] })).revision;
  }

  /** Forgets the right, for example after a write whose outcome is unknown. */
  leave(): void {
    this.#revision = undefined;
  }

  /**
   * Writes, if no other node has taken over. Large changes take several transactions.
   *
   * @returns the revision of each operation
   * @throws KvError `not-leader` if another node has taken over
   */
  async write(operations: readonly Operation[]): Promise<readonly number[]> {
    const condition = { key: groupKeys.coordinator, modRevision: this.#revision! };
    const parts = partsOf(operations, this.#operationsMax);
    const results = await Promise.all(parts.map((part) => this.#store.transact({ if: [condition], do: part })));
    if (results.some(({ succeeded }) => !succeeded)) throw replaced();
    return parts.flatMap((part, at) => part.map(() => results[at]!.revision));
  }

  /**
   * Resolves if no other node had taken over at the time of the call.
   *
   * @throws KvError `not-leader` otherwise
   */
  async confirm(): Promise<void> {
    const found = await this.#store.get(groupKeys.coordinator);
    if (found?.modRevision !== this.#revision) throw replaced();
  }
}

function partsOf(operations: readonly Operation[], operationsMax: number): readonly (readonly Operation[])[] {
  const parts: Operation[][] = [];
  let bytes = 0;
  for (const operation of operations) {
    const { length } = 'key' in operation ? operation.key : operation.prefix;
    const more = length + (operation.kind === 'put' ? operation.value.length : 0);
    const last = parts.at(-1);
    if (last !== undefined && last.length < operationsMax && bytes + more <= bytesMax) {
      last.push(operation);
      bytes += more;
    } else {
      parts.push([operation]);
      bytes = more;
    }
  }
  return parts;
}

function replaced(): KvError {
  return new KvError('not-leader', 'another node coordinates the consumer groups now: try again');
}

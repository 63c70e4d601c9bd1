import type { SystemStore } from '@commitlog/cluster';
import type { KeyValue, Transaction } from '@commitlog/kv';

/** As much of a system store as the claims need, in memory. */
export class CopyableStore {
  /** Asked before and after each transaction. */
  isFailing: () => boolean = () => false;
  #entries: Map<string, Pick<KeyValue, 'key' | 'value' | 'modRevision'>> = new Map();
  #revision = 0;

  get store(): SystemStore {
    return {
      get: async (key: string) => this.#entries.get(key),
      range: async ({ prefix }: { readonly prefix: string }) => ({
        entries: [...this.#entries.values()].filter(({ key }) => key.startsWith(prefix)),
      }),
      transact: async (transaction: Transaction) => this.#transact(transaction),
    } as unknown as SystemStore;
  }

  put({ key, value }: Pick<KeyValue, 'key' | 'value'>): void {
    this.#revision += 1;
    this.#entries.set(key, { key, value, modRevision: this.#revision });
  }

  copy(): CopyableStore {
    const copy = new CopyableStore();
    copy.#entries = new Map(this.#entries);
    copy.#revision = this.#revision;
    return copy;
  }

  #transact({ if: conditions = [], do: operations = [] }: Transaction): { succeeded: boolean; revision: number } {
    if (this.isFailing()) throw new Error('the transaction is lost');
    const succeeded = conditions.every(
      (each) => 'modRevision' in each && each.modRevision === (this.#entries.get(each.key)?.modRevision ?? 0),
    );
    for (const operation of operations) if (succeeded && operation.kind === 'put') this.put(operation);
    if (this.isFailing()) throw new Error('the answer is lost');
    return { succeeded, revision: this.#revision };
  }
}

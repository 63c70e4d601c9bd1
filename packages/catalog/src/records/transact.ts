import type { SystemStore } from '@commitlog/cluster';
import type { Condition, Operation, Transaction } from '@commitlog/kv';
import { CatalogError } from './catalog-error.js';

/** A result, and the transaction that makes it true; without one, it is true already. */
export interface Plan<Result> {
  readonly result: Result;
  readonly transaction?: Transaction;
}

/** A part of a transaction. */
export interface Part {
  readonly conditions: readonly Condition[];
  readonly operations: readonly Operation[];
}

export const nothing: Part = { conditions: [], operations: [] };

export function joined(parts: readonly Part[]): Part {
  return { conditions: parts.flatMap((part) => part.conditions), operations: parts.flatMap((part) => part.operations) };
}

export function transactionOf({ conditions, operations }: Part): Transaction {
  return { if: conditions, do: operations };
}

/** Each failed attempt means that another one succeeded. */
export const attemptsMax = 20;

/**
 * Makes a change that depends on what it reads: reads and plans again until no other change comes
 * in between.
 *
 * @throws CatalogError `unavailable` if others change the same keys all the time; errors of `plan`
 * and of the store; the signal's reason
 */
export async function transact<Result>(
  store: SystemStore,
  plan: () => Promise<Plan<Result>>,
  options: { readonly signal?: AbortSignal } = {},
): Promise<Result> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const { result, transaction } = await plan();
    if (transaction === undefined) return result;
    options.signal?.throwIfAborted();
    if ((await store.transact(transaction, options)).succeeded) return result;
  }
  throw contended();
}

export function contended(): CatalogError {
  return new CatalogError('unavailable', 'others change the same log at the same time: try again');
}

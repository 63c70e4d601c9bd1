import type { Mutant } from '@commitlog/simulation/mutants';

const rules = 'packages/groups/src/transactions/transaction-rules.ts';

/** Each breaks a rule of docs/internals/transactions.md that needs whole nodes. */
export const transactionMutants: readonly Mutant[] = [
  {
    name: 'transaction-stays-in-the-carrier',
    trap: 'a log that moves forgets its open and aborted transactions, and serves their records',
    patches: [
      {
        file: 'packages/replicated-log/src/copies/moved-log.ts',
        find: 'state.transactions && repositioned(state.transactions, inNewGroup)',
        replace: 'undefined',
      },
    ],
  },
  {
    name: 'transaction-repeated-by-a-retry',
    trap: 'a request whose answer was lost commits again',
    patches: [{ file: rules, find: 'number === last.number && last.results !== undefined', replace: 'false' }],
  },
  {
    name: 'transaction-started-by-a-late-attempt',
    trap: 'a delayed attempt commits after its client was told the outcome',
    patches: [{ file: rules, find: '(number - last.number || attempt - last.attempt) <= 0', replace: 'false' }],
  },
];

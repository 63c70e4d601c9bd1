import * as fc from 'fast-check';
import type { Command, ConditionOf, Moment, OperationOf, TransactionOf } from '../../src/state/command.js';
import type { HistoryLimits } from '../../src/state/history.js';
import type { KvState } from '../../src/state/kv-state.js';
import { decodeSnapshot, encodeSnapshot } from '../../src/state/snapshot-codec.js';

export const limits: HistoryLimits = { historyMs: 1000, historyBytesMax: 2 ** 20 };

/** A command, and the time since the previous one. */
export interface Step {
  readonly command: Command<string>;
  readonly passedMs: number;
}

const key = fc.constantFrom('a', 'aa', 'ab', 'b', 'é', '\u{1f375}');
const value = fc.constantFrom('', 'x', 'y', '\0ÿ');
/** Ids are those of earlier commands, so a session's id is sometimes that of a lease. */
const id = fc.integer({ min: 1, max: 12 });
const lease = fc.option(id, { nil: undefined });

const get = fc.record({ kind: fc.constant('get' as const), key });
const change = fc.oneof(
  fc
    .record({ kind: fc.constant('put' as const), key, value, lease })
    .map(({ lease: bound, ...put }) => (bound === undefined ? put : { ...put, lease: bound })),
  fc.record({ kind: fc.constant('delete' as const), key }),
);
const changes: fc.Arbitrary<OperationOf<string>[]> = fc.oneof(
  fc.uniqueArray(change, { maxLength: 3, selector: (each) => each.key }),
  fc
    .record({ kind: fc.constant('delete-prefix' as const), prefix: fc.constantFrom('', 'a', 'c') })
    .map((each) => [each]),
);
/** Changes each key at most once, and reads before and after. */
const operations: fc.Arbitrary<OperationOf<string>[]> = fc
  .tuple(fc.array(get, { maxLength: 1 }), changes, fc.array(get, { maxLength: 1 }))
  .map((parts) => parts.flat());
const condition: fc.Arbitrary<ConditionOf<string>> = fc.oneof(
  fc.record({ key, modRevision: fc.integer({ min: 0, max: 5 }) }),
  fc.record({ key, value }),
);
const transaction: fc.Arbitrary<TransactionOf<string>> = fc.record({
  if: fc.array(condition, { maxLength: 2 }),
  do: operations,
  else: operations,
});
const request = fc
  .record({ session: id, sequence: fc.integer({ min: 1, max: 4 }), open: fc.integer({ min: 0, max: 2 }) })
  .map(({ session, sequence, open }) => ({ session, sequence, firstOpen: Math.max(1, sequence - open) }));

const command: fc.Arbitrary<Command<string>> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('transact' as const), transaction }) },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('transact' as const), transaction, request }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('open-session' as const), ttlMs: fc.constantFrom(50, 5000) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('grant-lease' as const), ttlMs: fc.constant(1000) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('end-lease' as const), lease: id }) },
);

/** Random commands on few keys. The first ones open a session and grant a lease. */
export const steps: fc.Arbitrary<readonly Step[]> = fc
  .array(fc.record({ command, passedMs: fc.constantFrom(0, 1, 30, 60_000) }), { maxLength: 40 })
  .map((random) => [
    { command: { kind: 'open-session', ttlMs: 100_000 }, passedMs: 0 },
    { command: { kind: 'grant-lease', ttlMs: 1000 }, passedMs: 0 },
    ...random,
  ]);

/** Adds the moments of a log that has only these commands. */
export function* timed(
  given: readonly Step[],
): Generator<{ readonly command: Command<string>; readonly moment: Moment }> {
  let timeMs = 1_700_000_000_000;
  for (const [at, step] of given.entries()) {
    timeMs += step.passedMs;
    yield { command: step.command, moment: { id: at + 1, timeMs, stateBytesMax: 2 ** 28 } };
  }
}

export function encoded(state: KvState): Buffer {
  return joined(encodeSnapshot(state.copy()));
}

/** Copies the blocks, because each overwrites the previous one. */
export function joined(blocks: Iterable<Buffer>): Buffer {
  return Buffer.concat(Array.from(blocks, (block) => Buffer.from(block)));
}

export function restored(bytes: Buffer): KvState {
  const decoding = decodeSnapshot(bytes, limits);
  for (;;) {
    const step = decoding.next();
    if (step.done === true) return step.value;
  }
}

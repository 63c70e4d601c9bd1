import type { Mutant } from '@commitlog/simulation/mutants';

const node = 'packages/broker/src/append';
const sdk = 'apps/client/src/append';

/** Planted bugs in the order, the fairness and the memory of a node's scheduler and of the SDK. */
export const mutants: readonly Mutant[] = [
  {
    name: 'node-retries-in-reverse',
    trap: 'refused batches return to their queue in the wrong order',
    patches: [
      { file: `${node}/queue.ts`, find: 'else again.push(sent.entry);', replace: 'else again.unshift(sent.entry);' },
    ],
  },
  {
    name: 'node-ignores-slow-answers',
    trap: "a greedy client's window keeps growing, and its backlog gets ahead of all other clients",
    patches: [{ file: `${node}/windows.ts`, find: 'const slowMs = 200;', replace: 'const slowMs = 60_000;' }],
  },
  {
    name: 'node-keeps-every-batch',
    trap: 'a client can fill the memory of a node with batches for a blocked log',
    patches: [{ file: `${node}/memory.ts`, find: "return overloaded('stream');", replace: '{}' }],
  },
  {
    name: 'stalled-group-holds-up-the-round',
    trap: 'small batches wait for a round until it is answered, even if its only group has no quorum',
    patches: [
      { file: `${node}/rounds.ts`, find: '{ perBatch: 3, max: 50 }', replace: '{ perBatch: 60_000, max: 60_000 }' },
    ],
  },
  {
    name: 'round-forgets-held-queues',
    trap: 'the batches that have waited for a round do not join the next one',
    patches: [
      { file: `${node}/rounds.ts`, find: 'for (const queue of this.#held) this.#schedule(queue);', replace: '' },
    ],
  },
  {
    name: 'sdk-retries-behind-later-batches',
    trap: 'refused batches return to the end of the unsent ones',
    patches: [
      {
        file: `${sdk}/unsent.ts`,
        find: '[...finished, ...this.#batches.truncate(0)]',
        replace: '[...this.#batches.truncate(0), ...finished]',
      },
    ],
  },
  {
    name: 'sink-serves-newest-first',
    trap: 'the logs that have just sent get the next turns, too',
    patches: [
      {
        file: `${sdk}/sink.ts`,
        find: 'for (const source of this.#waiting) {',
        replace: 'for (const source of [...this.#waiting].reverse()) {',
      },
    ],
  },
  {
    name: 'sink-counts-blocked-logs',
    trap: "logs without a quorum use up a server's limit, and its healthy logs wait",
    patches: [{ file: `${sdk}/sink.ts`, find: 'if (request.sentMs >= sentBeforeMs) return;', replace: 'return;' }],
  },
  {
    name: 'sink-is-never-full',
    trap: 'the bytes in flight to a server grow with the number of logs',
    patches: [{ file: `${sdk}/sink.ts`, find: 'return this.#bytes >= bytesMax;', replace: 'return false;' }],
  },
  {
    name: 'producer-is-always-ready',
    trap: 'a program that awaits `ready` still fills its memory',
    patches: [{ file: `${sdk}/unsent.ts`, find: 'return this.#bytes < this.#bytesMax && ', replace: 'return ' }],
  },
];

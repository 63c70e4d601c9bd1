import { expect, test } from 'vitest';
import { Ledger, type Told } from '../faults/transactions/ledger.js';

const clean = { lost: 0, duplicated: 0, torn: 0, abortedRead: 0 };

test.each<[Told, stored: number[], seen: number[], object]>([
  ['committed', [0, 1], [0], {}],
  ['unknown', [0, 1], [], {}],
  ['unknown', [], [], {}],
  ['aborted', [], [], {}],
  ['committed', [], [], { lost: 1 }],
  ['committed', [0, 1, 1], [], { duplicated: 1 }],
  ['committed', [0, 1], [0, 0], { duplicated: 1 }],
  ['unknown', [1], [], { torn: 1 }],
  ['unknown', [], [0], { abortedRead: 1 }],
  ['aborted', [0, 1], [], { abortedRead: 2 }],
])('judges a transfer that is %s, with the entries %j stored and %j seen', (told, stored, seen, expected) => {
  const ledger = new Ledger();
  const transfer = ledger.begin(['a', 'b']);
  ledger.tell(transfer, told);
  for (const at of seen) ledger.see(transfer.entries[at]!);
  expect(ledger.judge(stored.map((at) => transfer.entries[at]!))).toMatchObject({ ...clean, [told]: 1, ...expected });
});

test('requires each entry once in each journal', () => {
  const ledger = new Ledger();
  const [{ entries }, other] = [ledger.begin(['a', 'b']), ledger.begin(['a', 'b'])];
  const journals = [entries.slice(1), [...entries, ...entries], [...entries, other.entries[0]!]];
  expect(ledger.judge(entries, journals)).toMatchObject({ lost: 1, duplicated: 2, abortedRead: 1 });
});

import { expect, it } from 'vitest';
import { brokenRulesOf, type RestoredState } from '../../faults/everything/point-rules.js';

type Logs = Record<keyof RestoredState['logs'], readonly number[]>;
type Change = Partial<Logs & RestoredState['cursors'] & { owed: readonly number[]; pointMs: number }>;

/** The second invoice waits, and the worker has appended a receipt that it has not acknowledged. */
const possible: Required<Change> = {
  ...{ debits: [0, 1], credits: [0, 1], invoices: [0, 1], shipments: [0], shipping: 1 },
  ...{ tickets: [0, 1, 2], 'last-tickets': [2], receipts: [0, 1], receipting: 1, owed: [0, 1] },
  ...{ payments: [0, 1, 2, 3], pointMs: 3 },
};

function rulesBrokenBy(change: Change): string[] {
  const { shipping, receipting, owed, pointMs, ...numbers } = { ...possible, ...change };
  const recordOf = (number: number) => ({ key: 'key', number });
  const logs = Object.entries(numbers).map(([log, each]) => [
    log,
    each.map((number, offset) => ({ offset, timeMs: offset, value: recordOf(number) })),
  ]);
  const state = { logs: Object.fromEntries(logs), cursors: { shipping, receipting } };
  const point = { time: new Date(pointMs).toISOString(), owed: owed.map(recordOf) };
  return brokenRulesOf(state, point).map(({ rule }) => rule);
}

it.each<[string, Change]>([
  ['unfinished work', {}],
  ['a repeated receipt', { receipts: [0, 1, 1] }],
  ['an order that was invoiced again after a restore', { invoices: [0, 0], shipments: [0, 0], shipping: 2 }],
])('accepts a point with %s', (_, change) => {
  expect(rulesBrokenBy(change)).toEqual([]);
});

it.each<[string, Change]>([
  ['debits lack their credit', { credits: [0] }],
  ['credits lack their debit', { debits: [0] }],
  ['the compacted log lacks the last ticket', { 'last-tickets': [1] }],
  ['the compacted log has tickets that were not sold', { 'last-tickets': [2, 3] }],
  ['shipments lack their invoice', { shipments: [0, 0] }],
  ['receipts lack their ticket', { receipts: [0, 3] }],
  ['the cursor is past invoices without a shipment', { shipping: 2 }],
  ['the cursor is past tickets without a receipt', { receipting: 3 }],
  ['the cursor is before invoices that were shipped', { shipping: 0 }],
  ['acknowledged tickets are missing', { owed: [3] }],
  ['records are newer than the point', { pointMs: 2 }],
])('finds that %s', (rule, change) => {
  expect(rulesBrokenBy(change)).toContain(rule);
});

/**
 * What must hold in a cluster that was restored from a cut: it is a state that the original had.
 * The rules use the logs of `accounts`, `chain`, `tickets` and `payments`. They leave out `orders`
 * and `customers`, because trims and restores take those back on their own.
 */

import type { Commitlog, CommitlogError, LogRecord } from '@commitlog/client';
import type { Numbered } from '../../load/ledger.js';
import { idOf } from './model.js';

const logNames = [
  'debits',
  'credits',
  'invoices',
  'shipments',
  'tickets',
  'last-tickets',
  'receipts',
  'payments',
] as const;
type LogName = (typeof logNames)[number];
type Stored = Pick<LogRecord<Numbered>, 'offset' | 'timeMs' | 'value'>;

export interface RestoredState {
  readonly logs: Readonly<Record<LogName, readonly Stored[]>>;
  /** The next offset of `shipping` in `invoices`, and of `receipting` in `tickets`. */
  readonly cursors: { readonly shipping: number; readonly receipting: number };
}

/** What the scenario knows of a point before it is restored. */
export interface Point {
  /** As `backup` prints it, and `restore --at` takes it. The run had its cut at that time. */
  readonly time: string;
  /** The tickets that were acknowledged before its backup began. */
  readonly owed: readonly Numbered[];
}

export interface BrokenRule {
  readonly rule: string;
  readonly records: readonly Numbered[];
}

export function brokenRulesOf({ logs, cursors }: RestoredState, { time, owed }: Point): BrokenRule[] {
  const all = (log: LogName): Numbered[] => logs[log].map(({ value }) => value);
  const before = (cursor: number, log: LogName): Numbered[] =>
    logs[log].filter(({ offset }) => offset < cursor).map(({ value }) => value);
  const lastOfEachKey = (log: LogName): Numbered[] => [...new Map(all(log).map((each) => [each.key, each])).values()];
  const [shipped, receipted] = [before(cursors.shipping, 'invoices'), before(cursors.receipting, 'tickets')];

  return Object.entries({
    // Transactions are whole, also in a compacted log.
    'debits lack their credit': without(all('debits'), all('credits')),
    'credits lack their debit': without(all('credits'), all('debits')),
    'the compacted log lacks the last ticket': without(lastOfEachKey('tickets'), lastOfEachKey('last-tickets')),
    'the compacted log has tickets that were not sold': without(all('last-tickets'), all('tickets')),

    // No effect is there without its cause. A plain worker may repeat a receipt.
    'shipments lack their invoice': without(all('shipments'), all('invoices')),
    'receipts lack their ticket': without(distinct(all('receipts')), all('tickets')),

    // No cursor is past a missing result. `transact` also commits no result without its cursor.
    'the cursor is past invoices without a shipment': without(shipped, all('shipments')),
    'the cursor is past tickets without a receipt': without(receipted, all('receipts')),
    'the cursor is before invoices that were shipped': without(all('shipments'), shipped),

    // An empty or older state would keep all other rules.
    'acknowledged tickets are missing': without(owed, all('tickets')),
    // The rules above miss a late copy while transactions wait for a fault to end, but plain
    // appends go on. The nodes and the backup share the clock of this machine.
    'records are newer than the point': Object.values(logs)
      .flat()
      .flatMap(({ timeMs, value }) => (timeMs > Date.parse(time) ? value : [])),
  }).flatMap(([rule, records]) => (records.length > 0 ? { rule, records } : []));
}

/** Each of `others` removes one equal record, because a restore of `orders` repeats invoices. */
function without(records: readonly Numbered[], others: readonly Numbered[]): Numbered[] {
  const unused = Map.groupBy(others, idOf);
  return records.filter((record) => unused.get(idOf(record))?.pop() === undefined);
}

function distinct(records: readonly Numbered[]): Numbered[] {
  return [...new Map(records.map((record) => [idOf(record), record])).values()];
}

export async function readState(client: Commitlog<Numbered>): Promise<RestoredState> {
  const read = async (log: LogName) => [
    log,
    await Array.fromAsync(client.log(log).read({ consistency: 'linearizable' })),
  ];
  const cursorOf = async (group: string): Promise<number> => {
    try {
      return (await client.groups.describe(group)).logs[0]?.cursor ?? 0;
    } catch (error) {
      // On a slow machine, the first point can be older than the group.
      if ((error as CommitlogError).code === 'GROUP_NOT_FOUND') return 0;
      throw error;
    }
  };
  return {
    logs: Object.fromEntries(await Promise.all(logNames.map(read))),
    cursors: { shipping: await cursorOf('shipping'), receipting: await cursorOf('receipting') },
  };
}

// Keeps the balance of each account in a SQL table, as a projection of the log `payments`.
//
// To try it, copy it to projection.mts, import from 'commitlog', and start `commitlog dev`. Then:
//
//     commitlog log create payments --retention unlimited
//     echo '{"account":"ada","cents":500}' | commitlog produce --log payments
//     node projection.mts run        # a second worker takes over if the first one dies
//     node projection.mts rebuild    # also while workers run
//
// The SQL also works on PostgreSQL. There, run each transaction on one connection of the pool.
import { DatabaseSync } from 'node:sqlite';
import { type Commitlog, connect, type Groups, json } from '@commitlog/client';

export interface Payment {
  readonly account: string;
  readonly cents: number;
}

export function openDatabase(file: string): DatabaseSync {
  const db = new DatabaseSync(file, { timeout: 1000 }); // waits for the locks of other processes
  db.exec('CREATE TABLE IF NOT EXISTS balances (account TEXT PRIMARY KEY, cents BIGINT NOT NULL)');
  db.exec('CREATE TABLE IF NOT EXISTS positions (log_id TEXT PRIMARY KEY, next_offset BIGINT NOT NULL)');
  return db;
}

/**
 * Applies a record once, although a worker can get it several times. The database stores its own
 * position in each log, and changes it in the same transaction as the balance.
 */
export async function apply(
  client: Commitlog<Payment>,
  db: DatabaseSync,
  { offset, value }: { offset: number; value: Payment },
  { log, logId }: { log: string; logId: string },
): Promise<void> {
  const position = db.prepare('SELECT next_offset FROM positions WHERE log_id = $1').get({ $1: logId });
  const next = Number(position?.next_offset ?? 0);
  if (offset < next) return; // already applied

  // Never pass a record that the database lacks, as this handler would if it stalled while a
  // rebuild emptied the tables. Ask the log, because aborted transactions leave gaps in offsets.
  if (offset > next) {
    for await (const first of client.log(log).read({ from: { offset: next }, atLeast: { offset }, limit: 1 })) {
      if (first.offset < offset) throw new Error(`the database lacks offset ${first.offset} of ${log}: rebuild it`);
    }
  }

  transaction(db, () => {
    db.prepare('INSERT INTO positions VALUES ($1, 0) ON CONFLICT DO NOTHING').run({ $1: logId });
    // If two workers overlap, only one changes the position. The other one fails, and retries.
    const { changes } = db
      .prepare('UPDATE positions SET next_offset = $1 WHERE log_id = $2 AND next_offset = $3')
      .run({ $1: offset + 1, $2: logId, $3: next });
    if (changes === 0) throw new Error('another process has changed the position');

    // Your own statements go here.
    db.prepare(
      `INSERT INTO balances VALUES ($1, $2)
       ON CONFLICT (account) DO UPDATE SET cents = balances.cents + excluded.cents`,
    ).run({ $1: value.account, $2: value.cents });
  });
}

/**
 * Computes the balances again from the first record. If this is interrupted, run it again. Resuming
 * the group is safe too, because the tables are only emptied after the reset.
 */
export async function rebuild(groups: Groups, db: DatabaseSync): Promise<void> {
  for (const { log, newCursor } of await groups.reset('balances', { to: 'start', dryRun: true })) {
    if (newCursor > 0) throw new Error(`cannot rebuild, because ${log} no longer has its first records`);
  }
  await groups.pause('balances'); // resolves when the running handlers have ended
  await groups.reset('balances', { to: 'start' });
  // On PostgreSQL, use `TRUNCATE positions, balances`, which locks out a stalled handler.
  transaction(db, () => db.exec('DELETE FROM positions; DELETE FROM balances'));
  await groups.resume('balances');
}

function transaction(db: DatabaseSync, statements: () => void): void {
  db.exec('BEGIN');
  try {
    statements();
    db.exec('COMMIT');
  } finally {
    if (db.isTransaction) db.exec('ROLLBACK');
  }
}

if (import.meta.main) {
  const [command, servers = '127.0.0.1:7654', file = 'balances.db'] = process.argv.slice(2);
  if (command !== 'run' && command !== 'rebuild') throw new Error('expected the command `run` or `rebuild`');
  using db = openDatabase(file);
  await using client = await connect({ servers, insecure: true, codec: json<Payment>() });

  if (command === 'rebuild') {
    await rebuild(client.groups, db);
  } else {
    // Without `concurrency` and `maxAttempts`, records come in order, and a record that fails is
    // retried until it succeeds. So the worker waits while the database is down.
    const group = client.consumer({ group: 'balances', logs: 'payments' });
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void group.close());
    await group.run((record, context) => apply(client, db, record, context));
  }
}

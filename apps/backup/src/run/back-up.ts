import { setMaxListeners } from 'node:events';
import type { BlockingTransaction, Commitlog } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import type { BackupChange, BackupPlace } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { damageOf } from '../points.js';
import { refuseSchedule } from '../schedule-logs.js';
import { clockErrorOf, clockWarning } from './clock-check.js';
import { type ClusterUpdate, updateBackup } from './cluster-backup.js';
import { identify } from './log-identity.js';
import { describeOneLog, type OneLogUpdate, updateOneLog } from './one-log-backup.js';
import { OpenTransactions } from './open-transactions.js';
import type { RunOptions } from './run-options.js';
import { removeUnneededRecords } from './unneeded-records.js';

export interface BackupOptions {
  /** Copies only this log or partitioned log, with its schedule. Later runs keep to that. */
  readonly log?: string | undefined;
  /**
   * Whether to check all earlier records and points, and replace what is damaged. Default: false.
   */
  readonly repairs?: boolean | undefined;
  /**
   * Removes older restore points, and the records that only they need, unless this machine's clock
   * disagrees with the cluster's. Default: only the former copies of compacted logs go, after 30
   * days. With `Infinity`, those stay too.
   */
  readonly keepWithinMs?: number | undefined;
  /** Ends the run with its reason. The backup stays usable. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: (log: string, recordsLeft: number) => void;
  /** Called once for each transaction that delays the run, with a log that it holds back. */
  readonly onWait?: (log: string, transaction: BlockingTransaction) => void;
  /** Receives what the result does not say, such as a repair that the run has made. */
  readonly onWarning?: (message: string) => void;
}

/** What a run has done. The backup of one plain log has a simpler result. */
export type BackupResult =
  ({ readonly kind: 'cluster' } & ClusterUpdate) | ({ readonly kind: 'one-log' } & OneLogUpdate);

/**
 * Adds the new records of a running cluster to a backup, and stores a restore point. The first run
 * creates the backup. A log that cannot be read does not stop the others, so check `isIncomplete`.
 * The run waits for the transactions that are open at its start.
 *
 * @param client without a codec. It needs `consume` for the logs, and `join` for the groups
 * @throws CommitlogError if the cluster does not answer; BackupError; LogError `locked` during
 *   another run, `damaged`; ApiError `PERMISSION_DENIED` if the client may read no log
 */
export async function backUp(
  place: BackupPlace,
  client: Commitlog,
  options: BackupOptions = {},
): Promise<BackupResult> {
  const { repairs = false } = options;
  const { onProgress = () => {}, onWait = () => {}, onWarning = () => {} } = options;
  let { keepWithinMs } = options;
  // Each log that is being read listens to it, and Node.js warns of more than ten listeners.
  const signal = AbortSignal.any(options.signal ? [options.signal] : []);
  setMaxListeners(0, signal);
  if (keepWithinMs !== undefined && !(keepWithinMs > 0)) {
    throw new BackupError('usage', `keepWithinMs: expected a positive number, found ${keepWithinMs}`);
  }
  if (options.log !== undefined) refuseSchedule(options.log);
  if ((await place.kind()) === 'node') {
    const message = `${place.name} is the data directory of a node: name the directory that the backup is written to`;
    throw new BackupError('wrong-file', message, { path: place.name });
  }
  const clockErrorMs = await untilAborted(clockErrorOf(client, place.clock), signal);
  if (clockErrorMs !== 0) {
    onWarning(clockWarning(clockErrorMs));
    keepWithinMs = undefined;
  }
  const transactions = new OpenTransactions({ clockErrorMs, signal }, { clock: place.clock, onWait });
  const result = await update(place, client, {
    ...{ only: options.log, keepWithinMs, clockErrorMs, repairs },
    ...{ signal, transactions, onProgress, onWarning },
  });
  if (keepWithinMs !== undefined) {
    await removeUnneededRecords(place, { keepWithinMs, signal, onWarning });
  }
  return result;
}

async function update(place: BackupPlace, client: Commitlog, options: RunOptions): Promise<BackupResult> {
  const path = place.name;
  const kind = await place.kind();
  const name = options.only ?? (kind === 'one-log' ? await onlyLogOf(place) : undefined);
  // The log may have had a schedule when the backup began.
  const hasList = name !== undefined && kind === 'cluster' && (await place.contents())?.only === name;
  if (name !== undefined && !hasList) {
    const found = await untilAborted(kindOf(name, client, options.signal), options.signal);
    if ('logId' in found) {
      const wanted = { ...options, name, ...found };
      const described = await untilAborted(describeOneLog(client, wanted), options.signal);
      // A log and its schedule need a cut, and the layout of a cluster's backup.
      if (kind === 'one-log' || !described.hasSchedule) {
        return { kind: 'one-log', ...(await updateOneLog(place, client, { ...wanted, ...described })) };
      }
    } else if (kind === 'one-log') {
      const message = `${path} is the backup of one log, but "${name}" ${found.why}: name an empty directory or prefix`;
      throw new BackupError('wrong-file', message, { path });
    }
  }
  const work = (change: BackupChange): Promise<ClusterUpdate> => updateBackup({ place, change }, client, options);
  return { kind: 'cluster', ...(await place.change(work, { isOneLog: false, repairs: options.repairs })) };
}

/** A backup stored by an earlier release lacks the name. */
async function onlyLogOf(place: BackupPlace): Promise<string> {
  const contents = await place.onlyLogContents().catch(damageOf);
  return (contents instanceof BackupError ? undefined : contents?.only) ?? 'default';
}

/** Finds a plain log without the catalog, which may have no leader. */
async function kindOf(
  name: string,
  client: Commitlog,
  signal: AbortSignal,
): Promise<{ readonly logId: string | undefined } | { readonly why: string }> {
  // `default` has the same id in every cluster.
  if (name === 'default') return { logId: undefined };
  const log = client.log(name);
  try {
    const { logId, isCompacted, isPartitioned } = await identify(log, signal);
    if (isPartitioned) return { why: 'has partitions' };
    return isCompacted ? { why: 'is compacted' } : { logId };
  } finally {
    await log.close();
  }
}

import { createHash } from 'node:crypto';
import type { LogToRestore } from '@commitlog/agent';
import { LogError } from '@commitlog/log';
import { headerBytes } from '@commitlog/record';
import { shellWord } from '@commitlog/runtime/internal';
import { BackupError } from '../errors.js';
import type { FoundBackup } from '../restore/backup-source.js';
import { unused } from '../restore/point-records.js';
import { planRestore, type RestorePlan } from '../restore/restore-plan.js';
import { type ChosenLog, logsOf } from './chosen-log.js';
import type { Extent } from './restore-messages.js';

/** The records of a log or a partition in a backup. `batches` can be read once. */
export interface PartContent extends Extent, Pick<LogToRestore, 'batches'> {}

export interface LogContent {
  /** In the order of {@link logsOf}. */
  readonly parts: readonly PartContent[];
  /** The same only for the same records, so that a restore never continues with others. */
  readonly digest: string;
  readonly warnings: readonly string[];
}

interface Options {
  /** The path or address of the backup. */
  readonly from: string;
  readonly retentionMs: number | undefined;
  readonly signal: AbortSignal;
}

/** @throws BackupError `wrong-file` for damage, here or while the batches are read */
export async function contentOf(source: FoundBackup, chosen: ChosenLog, options: Options): Promise<LogContent> {
  const { others, warnings } = await intactPlan(source, chosen, { ...options, trustsCopies: true });
  const explained = async function* (batches: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    try {
      yield* batches;
    } catch (error) {
      // Only a full check tells damage from a backup that a run has changed meanwhile.
      if (error instanceof LogError) await intactPlan(source, chosen, { ...options, trustsCopies: false });
      throw error;
    }
  };
  // Only its address tells a backup without ids from another.
  const digest = createHash('sha256').update(source.clusterId ?? options.from);
  // A restore that is continued keeps the settings with which it has begun.
  if (options.retentionMs !== undefined) digest.update(`retention ${options.retentionMs}`);
  const logs = logsOf(chosen);
  const parts: PartContent[] = [];
  for (const [at, { id, settings, batches, compacted, emptyAt, isClosed = false }] of others.entries()) {
    const { nextOffset: endOffset = 0, term = 0 } = emptyAt ?? {};
    const [copy] = logs[at]!.found.copies;
    const isEmpty = settings.compaction !== undefined && compacted === undefined;
    const firstOffset = isEmpty ? endOffset : (copy?.firstOffset ?? 0);
    // A log has the same records up to an offset of a restore point, or of a term.
    digest.update(JSON.stringify([id, firstOffset, endOffset, source.point?.timeMs ?? term, isClosed]));
    // That is not so after a compaction. Of two copies, one may have a value whose tombstone the
    // other has removed.
    for await (const part of copy?.history?.parts ?? []) {
      options.signal.throwIfAborted();
      for (const batch of part.batches) digest.update(batch.subarray(0, headerBytes));
    }
    const lastAppendTimeMs = compacted?.end.appendTime ?? 0;
    parts.push({ batches: explained(batches), firstOffset, endOffset, lastAppendTimeMs, isClosed });
  }
  return { parts, digest: digest.digest('hex'), warnings };
}

async function intactPlan(
  source: FoundBackup,
  chosen: ChosenLog,
  { from, ...options }: Options & { readonly trustsCopies: boolean },
): Promise<RestorePlan> {
  const only = { ...source, first: unused, others: logsOf(chosen), nodes: 0 };
  const plan = await planRestore(only, { ...options, keep: 'oldest', onProgress: () => {} });
  const problem = source.catalogDamage?.message ?? plan.lost[0]?.reason;
  if (problem === undefined) return plan;
  const message = `the log is not restored, because the backup is damaged: ${problem}. \`commitlog restore ${shellWord(from)} DIR --node-id ID --skip-damaged\` restores the rest into a new cluster`;
  throw new BackupError('wrong-file', message, { path: from });
}

import { LogError } from '@commitlog/log';
import { BackupError } from '../errors.js';
import { count, offsetsOf, rowsMax } from '../words.js';
import type { Loss, RestorePlan } from './restore-plan.js';
import type { RestoreSource } from './restore-source.js';

/** Maximum number of losses in an error. */
const namedMax = 5;

/** @throws LogError `damaged`; BackupError `wrong-file` if a backup lacks a directory or its list */
export function requireIntact(source: RestoreSource, plan: RestorePlan): void {
  const losses = lossesInWords(source, plan);
  if (losses.length === 0) return;
  const more = losses.length > namedMax ? [`and ${count(losses.length - namedMax)} more`] : [];
  const message = `nothing was restored, because this would be lost: ${[...losses.slice(0, namedMax), ...more].join('; ')}. Name more directories of the cluster, or add --skip-damaged to restore the rest`;
  const causes = [source.first, ...source.others.map(({ found }) => found)].flatMap((found) => found.unreadable ?? []);
  if ([source.catalogDamage, ...causes].some((cause) => cause instanceof BackupError))
    throw new BackupError('wrong-file', message);
  throw new LogError('damaged', message);
}

export function noRecordsError(names: readonly string[], source: RestoreSource, plan: RestorePlan): BackupError {
  const missing = plan.missing.length === 0 ? [] : [`Missing are ${missingInWords(plan.missing)}`];
  const lost = lossesInWords(source, plan).map((loss) => `Lost: ${loss}`);
  const message = [`${names.join(', ')} has no records`, ...missing, ...lost.slice(0, namedMax)].join('. ');
  return new BackupError('wrong-file', message, { path: names[0]! });
}

export function missingInWords(missing: readonly string[]): string {
  const more = missing.length > rowsMax ? ` and ${count(missing.length - rowsMax)} more` : '';
  return `${missing.slice(0, rowsMax).join(', ')}${more}: only other nodes have the records`;
}

/** One line for each loss. */
export function lossesInWords({ catalogDamage }: RestoreSource, { lost }: RestorePlan): readonly string[] {
  const ofCatalog =
    catalogDamage === undefined ? [] : [`the logs and cursors after damage in the catalog: ${catalogDamage.message}`];
  return [...ofCatalog, ...lost.map((loss) => `the log "${loss.log}", ${extentOf(loss)}: ${loss.reason}`)];
}

function extentOf({ firstOffset, nextOffset, damaged = [] }: Loss): string {
  if (firstOffset === undefined) return 'all offsets';
  if (nextOffset === undefined) return `any offsets from ${count(firstOffset)}`;
  return `offsets ${offsetsOf({ firstOffset, nextOffset })} (damaged: ${damaged.map(offsetsOf).join(', ')})`;
}

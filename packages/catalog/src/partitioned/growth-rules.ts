import { copyAdvice } from '../logs/log-settings.js';
import { CatalogError } from '../records/catalog-error.js';
import type { PartitionedLog, WantedGrowth } from '../records/catalog-types.js';

/** Each generation makes the record of each partition longer. Doubling needs at most 10. */
const growthsMax = 64;

/** @throws CatalogError `invalid` if a log cannot get this other number of partitions */
export function requireGrowable(log: PartitionedLog, { count, isUnordered = false }: WantedGrowth): void {
  const { name, settings, earlierCounts = [] } = log;
  const refusal = (message: string): CatalogError => new CatalogError('invalid', message, { field: 'partitions' });
  const copying = copyAdvice(
    name,
    `${settings.compaction ? '--compact ' : ''}--partitions ${count} --hash ${log.hash}`,
  );
  if (count < log.count) throw refusal(`"${name}" has ${log.count} partitions, and cannot have fewer: ${copying}`);
  if (settings.compaction !== undefined) {
    throw refusal(
      `"${name}" cannot grow, because it is compacted, and old values would stay in former partitions: ${copying}`,
    );
  }
  if (earlierCounts.length >= growthsMax) {
    throw refusal(`"${name}" has grown ${growthsMax} times, which is the limit: ${copying}`);
  }
  if (count % log.count === 0 || isUnordered) return;
  throw refusal(
    `partitions: expected a multiple of ${log.count}, got ${count}. With another number, a consumer can get a key's new records before its earlier ones. To accept that, use --unordered (in the SDK: unordered: true)`,
  );
}

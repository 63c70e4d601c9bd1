import { ApiError, defaultLog, type replicasV1, requireLogName } from '@commitlog/api';
import { abortedAfter } from '@commitlog/cluster';
import { sleep, untilAborted } from '@commitlog/runtime';
import { notFound } from '../records/catalog-error.js';
import type { Catalog, CatalogLog } from '../records/catalog-types.js';
import { checksumBytesMax, type Inspector } from './inspection.js';
import { LogComparison, type LogComparisonComponents } from './log-comparison.js';
import { withArchive } from './verify-archive.js';

export interface VerifyLogsComponents extends Omit<LogComparisonComponents, 'catalog' | 'silent' | 'onStep'> {
  readonly catalog: Pick<Catalog, 'find' | 'entries' | 'revision'>;
  readonly inspectorOf: (node: string) => Pick<Inspector, 'getChecksums' | 'checkArchive'>;
  /** Awaited after each step and each log. */
  readonly onProgress: (progress: replicasV1.VerifyLogsResponse) => Promise<void>;
}

const bytesPerSecondDefault = 16 * 1024 * 1024;
const bytesPerSecondMin = 64 * 1024;
/** A step counts as at least this size, which limits the requests for thousands of tiny logs. */
const stepBytesMin = 32 * 1024;
/** Number of logs that are compared at the same time. */
const comparingMax = 8;
/** How long to wait for the leader of the catalog, before this node's copy is used. */
const catalogMsMax = 3000;

/**
 * Compares the replicas of logs, at a limited rate.
 *
 * @throws ApiError for an invalid request; CatalogError `not-found`; the signal's reason
 */
export async function verifyLogs(
  request: replicasV1.VerifyLogsRequest,
  components: VerifyLogsComponents,
): Promise<void> {
  const { catalog, clock, signal, onProgress } = components;
  const bytesPerSecond = rateOf(request);
  const name = request.name && requireLogName(request.name);
  // After a linearizable read, this node's copy of the catalog is current.
  const isCatalogUnconfirmed = await untilAborted(catalog.revision(), abortedAfter(clock, catalogMsMax)).then(
    () => false,
    () => true,
  );
  const logs = await logsNamed(name, catalog);
  const { readsArchive = false } = request;
  const sizes = { records: 0n, bytes: 0n, archiveBytes: readsArchive ? 0n : undefined };
  const progress = { logsTotal: logs.length, logsDone: 0, ...sizes, isCatalogUnconfirmed };
  let dueMs = clock.monotonicMs();
  const pace = async (bytes: number): Promise<void> => {
    const nowMs = clock.monotonicMs();
    // The step's own time counts, but a pause saves up nothing for later.
    dueMs = Math.max(nowMs, dueMs + (1000 * Math.max(bytes, stepBytesMin)) / bytesPerSecond);
    await Promise.all([
      untilAborted(sleep(dueMs - nowMs, clock), signal),
      onProgress({ ...progress, verified: undefined }),
    ]);
  };
  const onStep = (records: number, bytes: number): Promise<void> => {
    progress.records += BigInt(records);
    progress.bytes += BigInt(bytes);
    return pace(bytes);
  };
  const onObject = (bytes: number): Promise<void> => {
    progress.archiveBytes! += BigInt(bytes);
    return pace(bytes);
  };
  const stepBytes = Math.min(Math.max(Math.floor(bytesPerSecond / comparingMax), stepBytesMin), checksumBytesMax);
  const ofLogs = { ...components, onStep, onObject, silent: new Map<string, string>() };
  const waiting = logs.values();
  const compareNext = async (): Promise<void> => {
    for (const log of waiting) {
      const compared = await new LogComparison({ log, stepBytes }, ofLogs).run();
      const hasArchive = log.settings.archive !== undefined && compared.nodes.length > 0;
      const verified = hasArchive ? await withArchive(compared, { logId: log.id, readsArchive }, ofLogs) : compared;
      progress.logsDone += 1;
      await onProgress({ ...progress, verified });
      // A log without replicas waits for nothing, and thousands of them would block other work.
      await sleep(0, clock);
    }
  };
  await onProgress({ ...progress, verified: undefined });
  await Promise.all(Array.from({ length: comparingMax }, compareNext));
}

function rateOf({ bytesPerSecond }: replicasV1.VerifyLogsRequest): number {
  if (bytesPerSecond === 0n) return bytesPerSecondDefault;
  if (bytesPerSecond >= bytesPerSecondMin) return Number(bytesPerSecond);
  const message = `expected a rate of at least ${bytesPerSecondMin} bytes per second, got ${bytesPerSecond}`;
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'bytes_per_second' } });
}

/** The log with a name, and the partitions under it. All logs for an empty name. */
async function logsNamed(name: string, catalog: VerifyLogsComponents['catalog']): Promise<readonly CatalogLog[]> {
  const isPartition = (other: string): boolean =>
    other.startsWith(`${name}/`) && /^\d+$/.test(other.slice(name.length + 1));
  const logs = name === '' || name === defaultLog ? [(await catalog.find(defaultLog))!.log] : [];
  for await (const { log } of catalog.entries()) {
    if (log.isCarrier || log.state === 'deleted' || log.state === 'purged') continue;
    if (name === '' || log.name === name || isPartition(log.name)) logs.push(log);
  }
  if (logs.length === 0) throw notFound(`"${name}"`);
  return logs;
}

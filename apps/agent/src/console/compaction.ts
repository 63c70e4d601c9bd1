import { ApiError } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/broker';
import type { ShownCompaction } from '@commitlog/console';
import { exactText, sleep, timeUnits, untilAborted } from '@commitlog/runtime';
import type { LogRow } from './log-figures.js';
import { eachPartition, inTurns, namedLog } from './named-log.js';
import type { ConsoleRequest } from './request.js';

/** Replicas need a moment after compaction was turned on. */
const retries = { everyMs: 200, forMs: 10_000 };

/** Asks the leader of each partition for a run, and does not wait for its end. */
export async function requestRuns(request: ConsoleRequest): Promise<object> {
  const { session, context, clock } = request;
  const log = await namedLog(request, 'admin');
  const endMs = clock.monotonicMs() + retries.forMs;
  await eachPartition(log, request, async (call) => {
    for (;;) {
      try {
        return await session.logs.compact(call);
      } catch (error) {
        if (!(error instanceof ApiError) || error.retry === 'no' || clock.monotonicMs() >= endMs) throw error;
      }
      await untilAborted(sleep(retries.everyMs, clock), context.signal);
    }
  });
  return {};
}

/** The settings and the last run of a compacted log. Those of partitions are summed. */
export async function compactionOf(
  { compaction }: CatalogLog['settings'],
  { logs }: LogRow,
  request: ConsoleRequest,
): Promise<{ readonly compaction?: ShownCompaction }> {
  if (compaction === undefined) return {};
  const { session, context } = request;
  const statuses = await inTurns(logs, request, ({ name: log }) =>
    untilAborted(session.logs.compact({ log }, { onlyStatus: true }), context.signal).catch(() => undefined),
  );
  const runs = statuses.flatMap((status) => status?.last ?? []);
  const sum = (field: keyof (typeof runs)[number]): number => runs.reduce((total, run) => total + run[field], 0);
  const last = runs.length > 0 && {
    timeMs: Math.min(...runs.map(({ timeMs }) => timeMs)),
    ...{ recordsBefore: sum('recordsBefore'), recordsAfter: sum('recordsAfter') },
    ...{ bytesBefore: sum('bytesBefore'), bytesAfter: sum('bytesAfter') },
  };
  const problem = statuses.find((status) => status?.problem !== undefined)?.problem;
  const { minAgeMs, tombstoneMs } = compaction;
  return {
    compaction: {
      ...(minAgeMs && { minAge: exactText(minAgeMs, timeUnits) }),
      ...(tombstoneMs !== undefined && { tombstoneAge: exactText(tombstoneMs, timeUnits) }),
      isKnown: !statuses.includes(undefined),
      isRunning: statuses.some((status) => status?.running !== undefined),
      ...(last && { last }),
      ...(problem !== undefined && { problem }),
    },
  };
}

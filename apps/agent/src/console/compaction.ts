import type { CatalogLog } from '@commitlog/broker';
import type { ShownCompaction } from '@commitlog/console';
import { exactText, timeUnits, untilAborted } from '@commitlog/runtime';
import type { LogRow } from './log-figures.js';
import { inTurns } from './named-log.js';
import type { ConsoleRequest } from './request.js';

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

import { ApiError, blockingText } from '@commitlog/api';
import type { Call, Session } from '@commitlog/broker';
import type { Losses, LossesAnswer } from '@commitlog/console';
import { untilAborted, withTimeout } from '@commitlog/runtime';
import { settingsOf } from './log-settings.js';
import { eachPartition, type NamedLog, namedLog } from './named-log.js';
import { invalid, wholeNumber } from './parameters.js';
import type { ConsoleRequest } from './request.js';

/*
 * What a trim or a retention would remove now. These are queries of their own, because a node of
 * the last release would ignore a flag for a dry run, and remove the records.
 */

type LogInfo = Awaited<ReturnType<Session['logs']['info']>>;
/** Finds the offset of the first record that stays. */
type Border = (call: Call, info: LogInfo) => Promise<{ readonly offset: number; readonly isEstimate?: boolean }>;

/** Longer than an election. */
const answerMsMax = 5000;
const forksMax = 5;

/** @throws ApiError `INVALID_REQUEST` if the log would refuse the trim */
export async function trimLossesOf(request: ConsoleRequest): Promise<LossesAnswer> {
  const before = wholeNumber(request.parameters, 'before');
  return await lossesOf(
    await namedLog(request, 'admin'),
    request,
    async (call, { startOffset, endOffset, blockedBy }) => {
      if (before > endOffset) throw invalid('before', `expected at most ${endOffset}, where the log ends`);
      if (blockedBy && before > blockedBy.firstOffset) throw invalid('before', blockingText(blockedBy));
      if (before <= startOffset) return { offset: startOffset };
      // A trim keeps whole batches.
      const batch = await request.session.findBatch(call, { offset: before }, { uncommitted: true });
      return { offset: Math.min(batch?.offset ?? before, before) };
    },
  );
}

/** @throws ApiError `INVALID_REQUEST` for a wrong setting */
export async function retentionLossesOf(request: ConsoleRequest): Promise<LossesAnswer> {
  const { parameters, session, clock } = request;
  const log = await namedLog(request, 'admin');
  const { retention = {} } = settingsOf(parameters, (await session.names.find(log.name))?.settings);
  const { maxAgeMs, maxBytes = Number.POSITIVE_INFINITY } = retention;
  return await lossesOf(log, request, async (call, { startOffset, endOffset, bytes, archive }) => {
    const time = Math.max(clock.wallMs() - (maxAgeMs ?? Number.POSITIVE_INFINITY), 0);
    const byAge = time === 0 ? startOffset : (await session.findBatch(call, { time }, { uncommitted: true }))?.offset;
    // This assumes that all records have the same size.
    const keptPart = Math.min(maxBytes / (bytes + (archive?.bytes ?? 0)), 1);
    const bySize = endOffset - Math.ceil((endOffset - startOffset) * keptPart);
    return bySize > (byAge ?? endOffset) ? { offset: bySize, isEstimate: true } : { offset: byAge ?? endOffset };
  });
}

async function lossesOf(log: NamedLog, request: ConsoleRequest, borderOf: Border): Promise<LossesAnswer> {
  const reason = (): ApiError => new ApiError('UNAVAILABLE', 'the log does not answer');
  try {
    const losses = await withTimeout({ timeoutMs: answerMsMax, reason }, request.clock, (late) =>
      untilAborted(count(log, request, borderOf), late),
    );
    return { losses };
  } catch (error) {
    if (error instanceof ApiError && error.retry !== 'no') return {};
    throw error;
  }
}

async function count(log: NamedLog, request: ConsoleRequest, borderOf: Border): Promise<Losses> {
  const { session, cursorsIn } = request;
  const parts = await eachPartition(log, request, async (call) => {
    // A replica may be behind its leader.
    const info = { ...(await session.logs.info(call)), ...(await session.bounds(call)) };
    const { offset, isEstimate } = await borderOf(call, info);
    const entry = await session.names.entryOf(call.log);
    const lost = { offset: info.startOffset, endOffset: Math.max(offset, info.startOffset) };
    return { log: entry?.log, lost, isEstimate: isEstimate || info.isCompacted };
  });
  const lostIn = new Map(parts.map(({ log: part, lost }) => [part?.id ?? '', lost]));
  const unfinished = new Map<string, number>();
  const cursors = await cursorsIn(new Set(lostIn.keys()), Number.POSITIVE_INFINITY);
  for (const { group, log: id, unfinishedIn } of cursors) {
    const records = unfinishedIn(lostIn.get(id)!);
    if (records > 0) unfinished.set(group, (unfinished.get(group) ?? 0) + records);
  }
  const visible = [...unfinished].filter(([group]) => session.permissions.mayUseGroup('describe', group));
  return {
    records: parts.reduce((sum, { lost }) => sum + lost.endOffset - lost.offset, 0),
    isEstimate: parts.some(({ isEstimate }) => isEstimate),
    groups: visible.map(([name, records]) => ({ name, records })),
    otherGroups: unfinished.size - visible.length,
    forks: await session.logs.forksOf(
      parts.map(({ log: part }) => part),
      forksMax,
    ),
  };
}

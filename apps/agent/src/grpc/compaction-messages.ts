import type { logsV1, logV1 } from '@commitlog/api';
import type { CompactionView } from '@commitlog/record';
import type { CompactionRun, CompactionStatus } from '@commitlog/replicated-log';

export function viewOf({ generation, firstOffset, historyEnd, purgedOffset }: CompactionView): logV1.CompactionView {
  return {
    generation: BigInt(generation),
    firstOffset: BigInt(firstOffset),
    historyEnd: BigInt(historyEnd),
    purgedOffset: BigInt(purgedOffset),
  };
}

export function statusOf({ last, running, problem }: CompactionStatus): logsV1.CompactionStatus {
  return {
    last: last && runOf(last),
    running: running && { ...running, doneBytes: BigInt(running.doneBytes), totalBytes: BigInt(running.totalBytes) },
    problem,
  };
}

function runOf(run: CompactionRun): logsV1.CompactionRun {
  return {
    timeMs: BigInt(run.timeMs),
    durationMs: BigInt(Math.round(run.durationMs)),
    recordsBefore: BigInt(run.recordsBefore),
    recordsAfter: BigInt(run.recordsAfter),
    bytesBefore: BigInt(run.bytesBefore),
    bytesAfter: BigInt(run.bytesAfter),
    heldBack: BigInt(run.heldBack),
    tombstones: BigInt(run.tombstones),
  };
}

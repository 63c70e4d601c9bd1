import { partitionName, partitionOf } from '@commitlog/api/client';
import { resultSourceOf } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { OutputLogs } from '../src/group/world.js';
import type { History } from './history.js';
import { type LogModel, placeOf } from './log-model.js';
import type { Plan } from './plan.js';

/** The log or partitioned log that the group writes. */
export const outputName = 'out';

export function outputOf({ partitions }: Plan): OutputLogs {
  if (partitions === 0) return { logs: [{ log: outputName }] };
  const logs = Array.from({ length: partitions }, (_, at) => ({ log: partitionName(outputName, at) }));
  return { hash: 'crc32', logs };
}

/** The results of a record: one for a plain log, and up to three for a partitioned log. */
export function resultsOf(record: string, { partitions }: Plan): { value: string; key: string }[] {
  const { offset } = placeOf(record);
  const length = partitions === 0 ? 1 : offset % 4;
  return Array.from({ length }, (_, at) => ({ value: `${record}#${at}`, key: `key ${(offset + 3 * at) % 11}` }));
}

/** The output has each result once, in the partition of its key, and in the order of its input. */
export function checkOutput(
  inputs: readonly LogModel[],
  outputs: readonly LogModel[],
  {
    world,
    history,
    sometimes,
  }: { readonly world: World<Plan>; readonly history: History; readonly sometimes: Sometimes },
): void {
  /** The epoch of the owner that has written each result. */
  const epochs = new Map<string, number | undefined>();
  for (const [partition, { name, records }] of outputs.entries()) {
    const later = new Map<string, number>();
    let epoch: number | undefined;
    // Backwards, because the last record of a batch has its header.
    for (const { key, value, headers } of records.toReversed()) {
      const { logId, offset } = placeOf(value);
      const isReplayed = history.letters.has(`${logId}#${offset}`);
      const input = inputs.find(({ id }) => id === logId);
      const mayRepeat = isReplayed && (input === undefined || history.mayRepeatResults.has(`${input.name}#${offset}`));
      if ((epochs.has(`${value}`) && !mayRepeat) || (!isReplayed && offset > (later.get(logId) ?? offset)))
        world.violated('exactly once', `${value} is written twice or out of order in ${name}`);
      if (partitionOf(key!, { count: outputs.length, hash: 'crc32' }) !== partition)
        world.violated('a key has one partition', `${value} is in ${name}`);
      epoch = resultSourceOf(headers)?.epoch ?? epoch;
      epochs.set(`${value}`, epoch);
      if (!isReplayed) later.set(logId, offset);
    }
  }
  for (const { id, name, start, end, removed } of inputs) {
    for (let offset = start; offset < end; offset += 1) {
      const writers = new Set(resultsOf(`${id}#${offset}`, world.plan).map(({ value }) => epochs.get(value)));
      if (!writers.has(undefined)) {
        if (writers.size > 1) sometimes.reached('an owner completed the results of another');
      } else if (!removed.has(offset)) {
        world.violated('every result is written', `a result of ${id}#${offset} is missing`);
      } else if (writers.size > 1) {
        if (!history.mayLackResults.has(`${name}#${offset}`))
          world.violated('all results, or an error', `${id}#${offset} has only some`);
      }
    }
  }
}

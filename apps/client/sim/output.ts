import { homesOf, partitioningOf } from '@commitlog/api/client';
import { resultSourceOf } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { History } from './history.js';
import { type LogModel, placeOf } from './log-model.js';
import type { Plan } from './plan.js';

/** The log or partitioned log that the group writes. */
export const outputName = 'out';

/** The results of a record: one for a plain log, and up to three for a partitioned log. */
export function resultsOf(record: string, { outputCounts }: Plan): { value: string; key: string }[] {
  const { offset } = placeOf(record);
  const length = outputCounts.length === 0 ? 1 : offset % 4;
  return Array.from({ length }, (_, at) => ({ value: `${record}#${at}`, key: `key ${(offset + 3 * at) % 11}` }));
}

/** The output has each result once, in a partition of its key, and in the order of its input. */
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
  const counts = world.plan.outputCounts.length > 0 ? world.plan.outputCounts : [1];
  const isOrdered = counts.every((count, at) => count % (counts[at - 1] ?? 1) === 0);
  const later = new Map<string, number>();
  // With multiples, a key moves only to higher partitions.
  for (const [partition, { name, records }] of [...outputs.entries()].toReversed()) {
    let epoch: number | undefined;
    // Backwards, because the last record of a batch has its header.
    for (const { key, value, headers } of records.toReversed()) {
      const { logId, offset } = placeOf(value);
      // Other counts keep each key in order only within a partition.
      const orders = isOrdered ? [`${logId} ${name}`, `${logId} ${key}`] : [`${logId} ${name} ${key}`];
      const isReplayed = history.letters.has(`${logId}#${offset}`);
      const input = inputs.find(({ id }) => id === logId);
      const mayRepeat = isReplayed && (input === undefined || history.mayRepeatResults.has(`${input.name}#${offset}`));
      if (
        (epochs.has(`${value}`) && !mayRepeat) ||
        (!isReplayed && orders.some((each) => offset > (later.get(each) ?? offset)))
      )
        world.violated('exactly once', `${value} is written twice or out of order in ${name}`);
      if (!homesOf(key!, partitioningOf(counts, 'crc32')).includes(partition))
        world.violated('a key has one partition', `${value} is in ${name}`);
      epoch = resultSourceOf(headers)?.epoch ?? epoch;
      epochs.set(`${value}`, epoch);
      if (!isReplayed) for (const each of orders) later.set(each, offset);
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

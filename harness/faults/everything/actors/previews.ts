import type { Commitlog, CommitlogError } from '@commitlog/client';
import type { SeededRandom } from '@commitlog/simulation';
import { Checker } from '../../../load/checker.js';
import type { Numbered } from '../../../load/ledger.js';
import type { Part, World } from '../actor.js';
import type { PromisedLog } from '../model.js';
import { judgeRecord, keysOf, recordsOf, startWriter } from '../programs.js';

/**
 * Programs that leave their reads early, again and again. Each also appends on the same
 * connections, which must stay usable.
 */
export async function previews(world: World, random: SeededRandom): Promise<Part> {
  for (const log of [world.model.customers, world.model.payments]) {
    const [client, own] = [await world.connect(), random.fork(log.name)];
    startWriter(world, log, keysOf('preview', 100), (records) => client.log(log.name).appendBatch(recordsOf(records)));
    world.writers.repeat(200, (over) => preview(world, client, log, own, over));
  }
  return {};
}

/** Leaves the loop after a few records, or cancels the read, often before its first answer. */
async function preview(
  { model }: World,
  client: Commitlog<Numbered>,
  log: PromisedLog,
  random: SeededRandom,
  over: AbortSignal,
): Promise<void> {
  const beganMs = performance.now();
  const checker = new Checker(log.ledger);
  // From the start, the servers still have much to send when the reader leaves.
  const from = random.chance(0.05) ? 'start' : { time: Date.now() - 1000 };
  const signal = random.chance(0.5) ? AbortSignal.timeout(random.below(30)) : over;
  let left = random.below(20);
  try {
    for await (const { value } of client.log(log.name).read({ from, follow: true, signal })) {
      judgeRecord(model, log, checker, value);
      if (left-- === 0) break;
    }
  } catch (error) {
    const isCancelled = signal.aborted && (error as CommitlogError).code === 'ABORTED';
    if (!isCancelled) model.reportError(`a preview of ${log.name}`, log, beganMs, error);
  }
}

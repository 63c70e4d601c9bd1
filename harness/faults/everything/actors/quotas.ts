import type { SeededRandom } from '@commitlog/simulation';
import { pause } from '../../../load/load.js';
import type { Part, World } from '../actor.js';

/** Rates below those of the programs, in bytes per second. */
const limits = { append: 10_000, read: 100_000 } as const;

/** A quota slows all programs and commands down for some seconds. None of them may fail. */
export async function quotas({ operator, cluster, connect }: World): Promise<Part> {
  const client = await connect();
  const run = async (random: SeededRandom): Promise<void> => {
    const kind = random.pick(['append', 'read'] as const);
    const isSet = async (): Promise<boolean> =>
      (await client.quotas.list()).quotas.some((quota) => quota.kind === kind);
    await operator.command(['quota', 'set', kind, 'writer', `${limits[kind]}B`], isSet);
    await pause(random.below(10_000), cluster.stopped);
    await operator.command(['quota', 'delete', kind, 'writer'], async () => !(await isSet()));
  };
  return { actions: [{ name: 'quota', everyMs: 40_000, run }] };
}

import type { SeededRandom } from '@commitlog/simulation';
import { pause } from '../../load/load.js';
import type { World } from './actor.js';

/** Pauses a group for some seconds. Its handlers must call `Model.noteHandler`. */
export async function pauseAndResume(
  { cluster, model, operator }: World,
  group: string,
  random: SeededRandom,
): Promise<void> {
  if (await operator.command(['group', 'pause', group])) model.pausedGroups.add(group);
  await pause(500 + random.below(4000), cluster.stopped);
  model.pausedGroups.delete(group);
  await operator.command(['group', 'resume', group]);
}

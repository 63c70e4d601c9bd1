import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { mutants as housekeeping } from '../../apps/agent/sim/housekeeping/mutants.js';
import { mutants as cluster } from '../../apps/agent/sim/mutants/mutants.js';
import { mutants as backup } from '../../apps/backup/sim/mutants.js';
import { mutants as appends } from '../../apps/client/sim/appends/mutants.js';
import { mutants as kafkaGroups } from '../../apps/client/sim/kafka/mutants.js';
import { mutants as groups } from '../../apps/client/sim/mutants/mutants.js';
import { mutants as everything } from '../../harness/faults/mutants/mutants.js';
import { mutants as kv } from '../../packages/kv/sim/mutants/mutants.js';
import { mutants as journal } from '../../packages/log/sim/journal/mutants.js';
import { mutants as membership } from '../../packages/membership/sim/mutants/mutants.js';
import { mutants as raft } from '../../packages/raft/sim/mutants/mutants.js';
import { mutants as log } from '../../packages/replicated-log/sim/mutants/mutants.js';
import { mutants as schedules } from '../../packages/schedules/sim/mutants.js';
import { root } from '../workspace.mjs';

/** `sources` is the folder that the patches refer to, as in the simulation's `main.ts`. */
const simulations = [
  { simulation: 'raft', mutants: raft, minimum: 25, sources: 'packages/raft/src' },
  { simulation: 'membership', mutants: membership, minimum: 19, sources: 'packages/membership/src' },
  { simulation: 'journal', mutants: journal, minimum: 20, sources: 'packages/log/src' },
  { simulation: 'log', mutants: log, minimum: 15, sources: 'packages' },
  { simulation: 'kv', mutants: kv, minimum: 15, sources: 'packages' },
  { simulation: 'groups', mutants: groups, minimum: 8, sources: '.' },
  { simulation: 'kafka-groups', mutants: kafkaGroups, minimum: 8, sources: 'packages/groups/src' },
  { simulation: 'cluster', mutants: cluster, minimum: 15, sources: '.' },
  { simulation: 'housekeeping', mutants: housekeeping, minimum: 2, sources: '.' },
  { simulation: 'appends', mutants: appends, minimum: 6, sources: '.' },
  { simulation: 'backup', mutants: backup, minimum: 14, sources: '.' },
  { simulation: 'schedules', mutants: schedules, minimum: 40, sources: 'packages/schedules/src' },
  { simulation: 'everything', mutants: everything, minimum: 2, sources: '.' },
];

it.each(simulations)('$simulation has at least $minimum planted bugs with unique names', ({ mutants, minimum }) => {
  expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
  expect(mutants.length).toBeGreaterThanOrEqual(minimum);
});

function occurrencesIn(path: string, text: string): number {
  return existsSync(path) ? readFileSync(path, 'utf8').split(text).length - 1 : 0;
}

it('the text that a planted bug replaces occurs exactly once in its source file', () => {
  const stale: string[] = [];
  for (const { simulation, mutants, sources } of simulations) {
    for (const { name, patches } of mutants) {
      for (const { file, find } of patches) {
        const path = join(sources, file);
        const count = occurrencesIn(join(root, path), find);
        if (count !== 1) stale.push(`${simulation} ${name}: expected once in ${path}, found ${count} times: ${find}`);
      }
    }
  }
  expect(stale, 'update these planted bugs to match the sources').toEqual([]);
});

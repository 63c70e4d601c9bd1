/**
 * Upgrades clusters from released commits to this source tree, and checks their data and backups.
 *
 *     pnpm test:upgrade [--json] [--short] [COMMIT…]
 *
 * Without commits it takes those of scripts/released.json. The first run makes each runnable, in a
 * cache directory. The checks of an archive and of a backup in a bucket need `micromamba`, which
 * installs their S3 server. Without it, a line reports them as skipped.
 *
 * From a release that this one can work with, all nodes are upgraded and rolled back once, and then
 * upgraded one at a time under load. With --short, as in CI, they only get appends and unfinished
 * work before the rollback. From an earlier release, nodes must refuse to start until all have
 * stopped.
 *
 * With --json the last line of standard output is `{ "upgrades": [{ "from", "passed", "problems"
 * }…] }`. A rolling upgrade also has "acknowledged", "lost", "duplicated", "reordered" and
 * "longestPauseMs". The exit status is 0 if all passed.
 */

import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { operands, readFlags, toggle } from '../../scripts/kit/flags.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { upgradeFrom } from './upgrade.js';

interface UpgradeResult {
  readonly from: string;
  readonly passed: boolean;
  readonly problems: readonly string[];
}

const flags = readFlags('pnpm test:upgrade', { short: toggle, commits: operands('[COMMIT…]') });
exitOnInterrupt();
const released = JSON.parse(await readFile(new URL('../../scripts/released.json', import.meta.url), 'utf8'));
const commits: readonly string[] = flags.commits.length > 0 ? flags.commits : released;

const upgrades: UpgradeResult[] = [];
for (const commit of commits) {
  const result = await upgrade(commit);
  upgrades.push(result);
  console.log(`${result.passed ? 'passed' : 'FAILED'} upgrade from ${commit}`);
  for (const problem of result.problems) console.log(problem);
}
if (flags.json) console.log(JSON.stringify({ upgrades }));
process.exit(upgrades.every(({ passed }) => passed) ? 0 : 1);

async function upgrade(commit: string): Promise<UpgradeResult> {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-upgrade-'));
  const startedMs = performance.now();
  const say = (step: string): void =>
    console.log(`${((performance.now() - startedMs) / 1000).toFixed(1).padStart(6)} s  ${step}`);
  try {
    const judgement = await upgradeFrom({ commit, dir, isShort: flags.short }, say);
    const result = { from: commit, passed: true, problems: [], ...judgement };
    if (!result.passed) console.log(`the nodes' logs and data stay in ${dir}`);
    else await rm(dir, { recursive: true, force: true });
    return result;
  } catch (error) {
    console.log(error);
    console.log(`the nodes' logs and data stay in ${dir}`);
    return { from: commit, passed: false, problems: [String(error)] };
  }
}

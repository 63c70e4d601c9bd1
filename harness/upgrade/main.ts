/**
 * Upgrades clusters from released commits to this source tree, and judges what their clients have
 * seen.
 *
 *     pnpm test:upgrade [--json] [--short] [COMMIT…]
 *
 * Without commits it takes those of scripts/released.json. The first run makes each runnable, in a
 * cache directory. The checks of an archive and of a backup in a bucket need `micromamba`, which
 * installs their S3 server. Without it, a line reports them as skipped.
 *
 * From release 0.3.0 on, all nodes are also upgraded and rolled back once. With --short, as in CI,
 * they only get appends and unfinished work in between. From 0.4.0 on, each release also replays
 * the journals that the other has left in a crash.
 *
 * With --json the last line of standard output is `{ "upgrades": [{ "from", "acknowledged", "lost",
 * "duplicated", "reordered", "longestPauseMs", "wayBack": { "duringUpgrade", "afterUpgrade" },
 * "passed", "problems" }…] }`. The exit status is 0 if all passed.
 */

import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { operands, readFlags, toggle } from '../../scripts/kit/flags.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { type UpgradeResult, upgradeFrom } from './upgrade.js';

const flags = readFlags('pnpm test:upgrade', { short: toggle, commits: operands('[COMMIT…]') });
exitOnInterrupt();
const released = JSON.parse(await readFile(new URL('../../scripts/released.json', import.meta.url), 'utf8'));
const commits: readonly string[] = flags.commits.length > 0 ? flags.commits : released;

const upgrades: Partial<UpgradeResult>[] = [];
for (const commit of commits) {
  const result = await upgrade(commit);
  upgrades.push(result);
  console.log(`${result.passed ? 'passed' : 'FAILED'} upgrade from ${commit}`);
  for (const problem of result.problems ?? []) console.log(problem);
}
if (flags.json) console.log(JSON.stringify({ upgrades }));
process.exit(upgrades.every(({ passed }) => passed) ? 0 : 1);

async function upgrade(commit: string): Promise<Partial<UpgradeResult>> {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-upgrade-'));
  const startedMs = performance.now();
  const say = (step: string): void =>
    console.log(`${((performance.now() - startedMs) / 1000).toFixed(1).padStart(6)} s  ${step}`);
  try {
    const result = await upgradeFrom({ commit, dir, isShort: flags.short }, say);
    if (!result.passed) console.log(`the nodes' logs and data stay in ${dir}`);
    else await rm(dir, { recursive: true, force: true });
    return result;
  } catch (error) {
    console.log(error);
    console.log(`the nodes' logs and data stay in ${dir}`);
    return { from: commit, passed: false, problems: [String(error)] };
  }
}

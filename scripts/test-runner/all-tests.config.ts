/**
 * The tests of all packages, as `main.mjs` runs them. Vitest transforms, loads and compiles a
 * module again for each project, so there are only three.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig, mergeConfig, type TestUserConfig, type ViteUserConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import shared from '../../vitest.shared.js';
import { root } from '../workspace.mjs';
import { Progress } from './progress.js';
import { TestResults } from './results.js';
import { isWaiting, testFiles, usesProgram } from './tiers.mjs';

/** A file that replaces modules, or measures or watches its process, needs a process of its own. */
const needsProcess = /vi\.(mock|doMock|hoisted)\(|memoryUsage|getHeapStatistics|\/proc\/self\/fd|process\.on\(/;

const files = testFiles(process.env.TEST_TIER);
const waiting = files.filter(isWaiting);
const others = files.filter((path) => !isWaiting(path));
const isolated = others.filter(
  (path) => !usesProgram(path) && needsProcess.test(readFileSync(join(root, path), 'utf8')),
);
const computing = others.filter((path) => !isolated.includes(path));

function project(name: string, include: string[], test: TestUserConfig): ViteUserConfig {
  return mergeConfig(
    { ...shared, test: { ...shared.test, name, root, include } },
    { test: { setupFiles: [join(root, 'apps/cli/test/setup.ts')], ...test } },
  );
}

/** Begins with the files that wait for servers, so that none runs alone at the end. */
class ServersFirst extends BaseSequencer {
  override async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    const slow =
      /\/harness\/test\/|\/apps\/(client\/test\/.*integration|agent\/test\/[^/]+$|\w+\/test\/(processes|commands|node)\/)/;
    const rankOf = ({ moduleId }: TestSpecification): number => (slow.test(moduleId) ? 0 : 1);
    return (await super.sort(specifications)).sort((one, other) => rankOf(one) - rankOf(other));
  }
}

const cores = availableParallelism();

const all: ViteUserConfig = defineConfig({
  root,
  test: {
    reporters: ['minimal', new Progress(), new TestResults({})],
    sequence: { sequencer: ServersFirst },
    projects: [
      project('waiting', waiting, { maxWorkers: Math.min(cores + 1, 8) }),
      project('computing', computing, { maxWorkers: Math.min(cores, 4) }),
      project('isolated', isolated, { maxWorkers: Math.min(cores, 4), isolate: true }),
    ],
  },
});
export default all;

/** Runs the first example of docs/kafka.md with Vitest and with Jest. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder, run, tarball } from './projects.mjs';

/**
 * @param {string} installed the folder of the installed package
 * @returns {string} that folder
 */
export function checkTestRunners(installed) {
  const [, example] = /```js\n(.*?)```/s.exec(readFileSync(join(installed, 'docs/kafka.md'), 'utf8')) ?? [];
  assert(example !== undefined, 'expected an example in docs/kafka.md');
  const folder = makeFolder('testRunners', { 'package.json': '{}', 'orders.test.mjs': example });
  run(folder, 'npm', 'install', tarball(), 'kafkajs@2.2.4', 'vitest@4.1.12', 'jest@30.5.2');
  run(folder, 'npx', 'vitest', 'run');

  writeFileSync(join(folder, 'orders.test.mjs'), example.replace("'vitest'", "'@jest/globals'"));
  run(folder, 'env', 'NODE_OPTIONS=--experimental-vm-modules', 'npx', 'jest');

  writeFileSync(join(folder, 'required.test.js'), "require('commitlog/testing');");
  assert.throws(() => run(folder, 'npx', 'jest', 'required'), /use import, and run Jest with NODE_OPTIONS/);
  return installed;
}

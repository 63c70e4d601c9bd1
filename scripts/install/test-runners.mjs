/** Uses the installed package in the test runners Vitest and Jest. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder, run, tarball } from './projects.mjs';

const jest = 'jest@30.5.2';

const mockingTest = `
jest.mock('commitlog');
const { connect } = require('commitlog');

test('mocks the SDK', async () => {
  connect.mockResolvedValue('a client');
  expect(await connect()).toBe('a client');
});
`;

const clusterTest = `
const sdk = require('commitlog');
const { createTestCluster } = require('commitlog/testing');

test('runs a worker', async () => {
  const connect = jest.spyOn(sdk, 'connect');
  const warnings = [];
  // Jest's own process, which prints the warnings.
  require('node:vm').runInThisContext('process').on('warning', (warning) => warnings.push(warning.message));
  // The server loads its code for Kafka on demand.
  const cluster = await createTestCluster({ nodes: 1, kafka: true });
  const client = await sdk.connect({ servers: cluster.addresses, insecure: true, codec: sdk.text() });
  const log = client.log('default');
  try {
    expect(connect).toHaveBeenCalled();
    await expect(log.get(7)).rejects.toBeInstanceOf(sdk.CommitlogError);
    await log.append('tea');
    const handler = jest.fn().mockRejectedValueOnce(sdk.retryLater({ afterMs: 1 })).mockRejectedValue(sdk.giveUp('cold'));
    await new Promise((deadLetter, reject) => {
      client.consumer({ group: 'kitchen', logs: 'default', on: { deadLetter } }).run(handler).catch(reject);
    });
    expect(handler.mock.calls.map(([{ value }]) => value)).toEqual(['tea', 'tea']);
    expect(warnings).toEqual([]);
  } finally {
    await client.close();
    await cluster.stop();
  }
}, 120_000);
`;

const fakeTimersTest = `
import { connect, text } from 'commitlog';
import { createTestCluster } from 'commitlog/testing';
const { expect, test, vi } = await import('vitest');

test('runs a worker under fake timers', async () => {
  vi.useFakeTimers();
  await using cluster = await createTestCluster({ nodes: 1 });
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text() });
  await client.logs.create('orders');
  await client.log('orders').append('tea');
  await using worker = client.consumer({ group: 'kitchen', logs: 'orders' });
  expect(await new Promise((resolve, reject) => worker.run(resolve).catch(reject))).toMatchObject({ value: 'tea' });
}, 120_000);
`;

/**
 * Requires the package in Jest with default settings.
 *
 * @param {string} installed the folder of the installed package
 * @returns {string} that folder
 */
export function checkJest(installed) {
  const tests = { 'mocking.test.js': mockingTest, 'cluster.test.js': clusterTest };
  const folder = makeFolder('jest', { 'package.json': '{}', ...tests });
  run(folder, 'npm', 'install', '--no-audit', tarball(), jest);
  run(folder, 'npx', 'jest', '--cacheDirectory', makeFolder('jestCache'));
  return installed;
}

/**
 * Runs the first example of docs/kafka.md, an ES module, with Vitest and with Jest, and a test with
 * fake timers.
 *
 * @param {string} installed the folder of the installed package
 * @returns {string} that folder
 */
export function checkTestRunners(installed) {
  const [, example] = /```js\n(.*?)```/s.exec(readFileSync(join(installed, 'docs/kafka.md'), 'utf8')) ?? [];
  assert(example !== undefined, 'expected an example in docs/kafka.md');
  const folder = makeFolder('testRunners', { 'package.json': '{}', 'orders.test.mjs': example });
  run(folder, 'npm', 'install', tarball(), 'kafkajs@2.2.4', 'vitest@5.1.2', jest);
  writeFileSync(join(folder, 'timers.test.mjs'), fakeTimersTest);
  run(folder, 'npx', 'vitest', 'run');

  writeFileSync(join(folder, 'orders.test.mjs'), example.replace("'vitest'", "'@jest/globals'"));
  run(folder, 'env', 'NODE_OPTIONS=--experimental-vm-modules', 'npx', 'jest', 'orders');
  return installed;
}

import assert from 'node:assert/strict';
import { goPackageDirectory, goProgram } from './installers.js';
import type { Installer } from './trial.js';

/** The tests that cannot pass here, and why. */
const knownFailures: Readonly<Record<string, string>> = {
  TestConsumeMaxDecompressBatchBytes: 'it needs compressed batches from Fetch',
  TestConsumeRegex: 'it needs the topic __consumer_offsets',
  TestIssue769: 'it sets a dialer, which franz-go refuses together with TLS',
  TestPooling: 'it needs compressed batches from Fetch',
};

const kgo = 'github.com/twmb/franz-go/pkg/kgo';
/** These move many records, and take minutes. */
const requiredTests = ['TestGroupETL', 'TestTxnEtl'];

/** franz-go's own tests of its package `kgo`. All must pass, except for the known failures. */
export const franzGoTests: Installer = async () => {
  const tests = await goProgram(['test', '-c', '-vet=off', kgo]);
  // A test reads the sources, as it can under `go test`.
  const sources = await goPackageDirectory(kgo);
  return {
    version: [...(await goProgram()), 'franz-go', 'version'],
    async check(trial) {
      const { ca, cert, key } = trial.target.cluster.tlsFiles('writer');
      const settings = [`KGO_SEEDS=${trial.target.brokers}`, `KGO_TEST_TLS=ca:${ca},cert:${cert},key:${key}`];
      const names = (await trial.run([...tests, '-test.list', '^Test'])).split('\n');
      const passed: string[] = [];
      const unexpected: string[] = [];
      let skipped = 0;
      // A process for each test, because a panic or a timeout ends the whole process.
      for (const name of names) {
        const limitS = requiredTests.includes(name) ? 1800 : name in knownFailures ? 30 : 300;
        const flags = ['-test.v', '-test.run', `^${name}$`, '-test.timeout', `${limitS}s`];
        const program = trial.start(['env', '-C', sources, ...settings, ...tests, ...flags]);
        try {
          const output = await program.finish('', (limitS + 30) * 1000);
          if (output.includes(`--- PASS: ${name} `)) passed.push(name);
          else skipped++;
        } catch {
          console.log(`${name} failed: ${knownFailures[name] ?? 'UNEXPECTED'}`);
          if (!(name in knownFailures)) unexpected.push(name);
        }
      }
      console.log(`of franz-go's ${names.length} tests, ${passed.length} passed and ${skipped} skipped themselves`);
      for (const name of requiredTests) assert(passed.includes(name), `expected that ${name} passes`);
      assert.deepEqual(unexpected, []);
    },
  };
};

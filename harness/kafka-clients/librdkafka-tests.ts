import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { kafkaVersion } from '../tools/kafka.js';
import { javaCommand, librdkafkaSources, toolsClassPath } from './installers.js';
import type { Server } from './target.js';
import type { Installer, Trial } from './trial.js';

interface KnownFailure {
  readonly cause: string;
  /** Whether three brokers of Kafka pass it. `librdkafkaTestsOnKafka` checks that. */
  readonly kafkaPasses: boolean;
}

/** The tests that cannot pass here, by their number. */
const knownFailures: Readonly<Record<string, KnownFailure>> = {
  '0077': { cause: 'it expects compaction by the settings of segments', kafkaPasses: true },
  '0081': { cause: 'it expects empty partitions on the brokers that it names', kafkaPasses: true },
  '0103': { cause: 'it expects leader epochs in committed offsets, and an offset for a marker', kafkaPasses: true },
  '0109': { cause: 'it changes ACLs', kafkaPasses: true },
  '0115': { cause: 'it changes ACLs', kafkaPasses: true },
  '0119': { cause: 'it changes ACLs', kafkaPasses: true },
};

/** The tests expect that their first use of a topic creates this number of partitions. */
export const librdkafkaPartitions = 4;
/** Most of their time is waiting. */
const testsAtOnce = 6;
/** These run last: they write hundreds of megabytes, and others need answers within a second. */
const heavyTests = ['0038', '0041'];
const testMsMax = 600_000;

interface Installed {
  readonly sources: string;
  /** Of Kafka's tools. */
  readonly classPath: string;
}

type Outcome = 'passed' | 'skipped' | 'failed';

/** librdkafka's own tests that need a broker. All must pass, except for the known failures. */
export const librdkafkaTests: Installer<Server> = suite(async (trial, installed) => {
  const files = await readdir(join(installed.sources, 'tests'));
  const numbers = new Set(files.flatMap((file) => /^(0\d{3})-.*\.c(pp)?$/.exec(file)?.[1] ?? []));
  const outcomes = await runTests(trial, installed, [...numbers].sort(), testsAtOnce);
  const withOutcome = (wanted: Outcome): string[] => [...outcomes.keys()].filter((key) => outcomes.get(key) === wanted);
  const [passed, skipped, failed] = [withOutcome('passed'), withOutcome('skipped'), withOutcome('failed')];
  for (const number of failed) console.log(`${number} failed: ${knownFailures[number]?.cause ?? 'UNEXPECTED'}`);
  console.log(
    `of librdkafka's tests, ${passed.length} passed, ${skipped.length} were skipped and ${failed.length} failed`,
  );
  assert.deepEqual(failed, Object.keys(knownFailures).sort());
});

/** Runs the known failures against Kafka. */
export const librdkafkaTestsOnKafka: Installer<Server> = suite(async (trial, installed) => {
  const known = Object.entries(knownFailures).sort(([a], [b]) => a.localeCompare(b));
  const expected = new Map(known.map(([number, { kafkaPasses }]) => [number, kafkaPasses ? 'passed' : 'failed']));
  // One at a time, because they allow new brokers only seconds to spread their metadata.
  assert.deepEqual(await runTests(trial, installed, [...expected.keys()], 1), expected);
});

function suite(check: (trial: Trial<Server>, installed: Installed) => Promise<void>): Installer<Server> {
  return async () => {
    const installed = { sources: await librdkafkaSources(), classPath: await toolsClassPath() };
    return {
      version: ['sed', '-n', '1s/^# librdkafka v//p', join(installed.sources, 'CHANGELOG.md')],
      check: (trial) => check(trial, installed),
    };
  };
}

/** @returns the outcomes in the order of the numbers. A test that needs no broker is skipped */
async function runTests(
  trial: Trial<Server>,
  installed: Installed,
  numbers: readonly string[],
  atOnce: number,
): Promise<Map<string, Outcome>> {
  const { sources, classPath } = installed;
  const { brokers } = trial.target;
  await writeKafkaScripts(join(trial.dir, 'bin'), classPath);
  const env = [
    ...['env', '-C', trial.dir, `LD_LIBRARY_PATH=${sources}/src:${sources}/src-cpp`],
    `RDKAFKA_TEST_CONF=${await trial.properties('test', { 'bootstrap.servers': brokers })}`,
    ...[`TEST_KAFKA_VERSION=${kafkaVersion}`, `KAFKA_PATH=${trial.dir}`, `BROKERS=${brokers}`],
  ];
  const outcomes = new Map<string, Outcome>();
  const work = async (waiting: string[]): Promise<void> => {
    // A process for each number, because a timeout ends the whole process.
    for (let number = waiting.shift(); number !== undefined; number = waiting.shift()) {
      // Quick mode, and only the tests that need a broker.
      const program = trial.start([...env, `TESTS=${number}`, join(sources, 'tests/test-runner'), '-Q', '-L']);
      try {
        const summary = stripVTControlCharacters(await program.finish('', testMsMax));
        outcomes.set(number, /^\| 0\d{3}_\w+ +\| +PASSED /m.test(summary) ? 'passed' : 'skipped');
      } catch {
        program.kill();
        outcomes.set(number, 'failed');
      }
    }
  };
  const light = numbers.filter((number) => !heavyTests.includes(number));
  await Promise.all(Array.from({ length: atOnce }, () => work(light)));
  await work(numbers.filter((number) => heavyTests.includes(number)));
  return new Map(numbers.map((number) => [number, outcomes.get(number)!]));
}

/** Some tests run these scripts of Kafka's distribution. */
async function writeKafkaScripts(bin: string, classPath: string): Promise<void> {
  await mkdir(bin);
  for (const [script, name] of Object.entries({ 'kafka-topics.sh': 'TopicCommand', 'kafka-acls.sh': 'AclCommand' })) {
    const words = javaCommand(classPath, `org.apache.kafka.tools.${name}`).map((word) => `'${word}'`);
    await writeFile(join(bin, script), `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 });
  }
}

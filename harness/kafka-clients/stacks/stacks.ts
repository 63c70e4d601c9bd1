/**
 * Programs as a new user writes them, against `commitlog dev`. No check creates a topic. The
 * programs set the address and their group, and read from the start of a topic. Some also turn on
 * transactions.
 */

import assert from 'node:assert/strict';
import { goProgram, jarsOf, javaProgram, nestProgram, pathOf, pythonProgram } from '../installers.js';
import type { Program } from '../program.js';
import type { Server } from '../target.js';
import { committedOffsets, recordsOf } from '../topics.js';
import type { Installer, Trial } from '../trial.js';
import { debezium } from './debezium.js';

const nestjs: Installer<Server> = async () => {
  const { command, version } = await nestProgram(pathOf('programs/nestjs-quickstart.mts'));
  return {
    version,
    async check(trial) {
      const program = trial.start([...command, trial.target.brokers]);
      await trial.eventually(() => assert.deepEqual(receivedBy(program).sort(), ['sum 6', 'user alice']));
      await program.terminate();
    },
  };
};

const aiokafka: Installer<Server> = async () => {
  const { command, version } = await pythonStack('aiokafka_quickstart.py', 'aiokafka');
  return { version, check: (trial) => checkRoundTrip(trial, command, 'aiokafka') };
};

const kafkaGo: Installer<Server> = async () => {
  const command = [...(await goProgram()), 'kafka-go'];
  return { version: [...command, 'version'], check: (trial) => checkRoundTrip(trial, command, 'kafka-go') };
};

const springBoot = springStack('SpringQuickstart', [], (trial, program) => assertConsumed(trial, program, 'spring'));

const springTransactions = springStack(
  'SpringTransactions',
  ['producer.transaction-id-prefix=spring-', 'consumer.isolation-level=read_committed'],
  async ({ target }) => {
    assert.deepEqual(await committedOffsets(target, 'spring-billing', 'spring-orders'), [3]);
    const invoices = (await recordsOf(target, 'spring-invoices')).flat();
    // The record that was rolled back has offset 1.
    assert.deepEqual(
      invoices.map(({ offset, value }) => `${offset} ${value}`),
      ['0 one', '2 two', '3 three'],
    );
  },
);

/** To abort what a failed job has left open, the sink either probes its ids or lists them. */
const flink: Installer<Server> = async () => {
  const jars = await jarsOf('stacks/flink-jars.sha256');
  const command = await javaProgram(pathOf('programs/FlinkJob.java'), `${jars.directory}/*`);
  return {
    version: ['echo', jars.versionOf('flink-core')],
    async check(trial) {
      const numbers = Array.from({ length: 500 }, (_, number) => `${number}`);
      let start = 0;
      // `POOLING` needs the topic that the first job has created.
      for (const naming of ['INCREMENTING', 'POOLING']) {
        await trial.run([...command, trial.target.brokers, naming]);
        const records = (await recordsOf(trial.target, 'flink')).flat().filter(({ offset }) => Number(offset) >= start);
        assert.deepEqual(
          records.map(({ value }) => `${value}`),
          numbers,
        );
        const end = Number(records.at(-1)!.offset) + 1;
        assert(end - start > numbers.length, 'expected a gap for the aborted records');
        start = end;
      }
    },
  };
};

/** Quix Streams creates its topics itself, also one to repartition and a compacted changelog. */
const quixStreams: Installer<Server> = async () => {
  const { command, version } = await pythonStack('quix_quickstart.py', 'quixstreams');
  return {
    version,
    async check(trial) {
      // It keeps its state in the current directory.
      const program = trial.start(['env', '-C', trial.dir, ...command, trial.target.brokers]);
      await trial.eventually(async () => {
        const counts = (await recordsOf(trial.target, 'quix-counts')).flat().map(({ key, value }) => `${key} ${value}`);
        assert.deepEqual(counts, ['to 1', 'be 1', 'or 1', 'not 1', 'to 2', 'be 2']);
        assert.deepEqual(await committedOffsets(trial.target, 'quix', 'quix-messages'), [2]);
      });
      await program.terminate();
    },
  };
};

export const stacks: Readonly<Record<string, Installer<Server>>> = {
  nestjs,
  aiokafka,
  kafkaGo,
  springBoot,
  springTransactions,
  flink,
  quixStreams,
  debezium,
};

/** @param assertDone is repeated until it passes */
function springStack(
  name: string,
  settings: readonly string[],
  assertDone: (trial: Trial<Server>, program: Program) => Promise<void>,
): Installer<Server> {
  return async () => {
    const jars = await jarsOf('stacks/spring-jars.sha256');
    const command = await javaProgram(pathOf(`programs/${name}.java`), `${jars.directory}/*`);
    return {
      version: ['echo', jars.versionOf('spring-boot')],
      async check(trial) {
        const all = [`bootstrap-servers=${trial.target.brokers}`, 'consumer.auto-offset-reset=earliest', ...settings];
        const program = trial.start([...command, ...all.map((setting) => `--spring.kafka.${setting}`)]);
        await trial.eventually(() => assertDone(trial, program));
        await program.terminate();
      },
    };
  };
}

async function pythonStack(script: string, library: string): Promise<{ command: string[]; version: string[] }> {
  const command = await pythonProgram(pathOf(`programs/${script}`), pathOf('programs/stack-requirements.txt'));
  const python = command.slice(0, -1);
  return { command, version: [...python, '-c', `import importlib.metadata as m; print(m.version("${library}"))`] };
}

/** Runs a program that ends when it has read its own records. */
async function checkRoundTrip(trial: Trial<Server>, command: readonly string[], name: string): Promise<void> {
  const program = trial.start([...command, trial.target.brokers]);
  await program.finish();
  await assertConsumed(trial, program, name);
}

/** @param name of the program's topic, and of its group */
async function assertConsumed({ target }: Trial<Server>, program: Program, name: string): Promise<void> {
  assert.deepEqual(receivedBy(program), ['0 one', '1 two', '2 three']);
  assert.deepEqual(await committedOffsets(target, name, name), [3]);
}

/** Frameworks also log to standard output. */
function receivedBy({ lines }: Program): string[] {
  return lines.flatMap((line) => /^received (.*)/.exec(line)?.[1] ?? []);
}

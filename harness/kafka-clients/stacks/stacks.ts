/**
 * Programs as a new user writes them, against `commitlog dev`. No check creates a topic. The
 * programs set the address and their group, and read from the start of a topic.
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

const springBoot: Installer<Server> = async () => {
  const jars = await jarsOf('stacks/spring-jars.sha256');
  const command = await javaProgram(pathOf('programs/SpringQuickstart.java'), `${jars.directory}/*`);
  return {
    version: ['echo', jars.versionOf('spring-boot')],
    async check(trial) {
      const settings = [`bootstrap-servers=${trial.target.brokers}`, 'consumer.auto-offset-reset=earliest'];
      const program = trial.start([...command, ...settings.map((setting) => `--spring.kafka.${setting}`)]);
      await trial.eventually(() => assertConsumed(trial, program, 'spring'));
      await program.terminate();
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
  quixStreams,
  debezium,
};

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

import { join } from 'node:path';
import { toolPath } from '../../deploy/test/tools.js';
import { type Client, checkClient } from './client.js';
import { goProgram, jarsOf, javaProgram, nodeProgram, pathOf, pythonProgram } from './installers.js';
import type { Installer } from './trial.js';

const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

function client(install: () => Promise<string[]>, traits: Omit<Client, 'command'>): Installer {
  return async () => {
    const command = await install();
    return { version: [...command, 'version'], check: (trial) => checkClient({ command, ...traits }, trial) };
  };
}

const java: Omit<Client, 'command'> = {
  codecs,
  dialect: 'java',
  cooperative: { 'partition.assignment.strategy': 'org.apache.kafka.clients.consumer.CooperativeStickyAssignor' },
  hasConsumerProtocol: true,
  takesAnySetting: true,
};

export const clients: Readonly<Record<string, Installer>> = {
  kcat: client(
    async () => {
      await toolPath('kcat');
      return ['bash', pathOf('programs/kcat.sh')];
    },
    { codecs, takesAnySetting: true },
  ),
  java: client(() => javaProgram(pathOf('programs/Client.java')), java),
  javaLatest: client(async () => {
    const { directory } = await jarsOf('latest-client-jars.sha256');
    return await javaProgram(pathOf('programs/Client.java'), join(directory, '*'));
  }, java),
  confluentPython: client(() => pythonProgram(pathOf('programs/confluent_client.py')), {
    codecs,
    cooperative: { 'partition.assignment.strategy': 'cooperative-sticky' },
    hasConsumerProtocol: true,
    takesAnySetting: true,
  }),
  kafkaPython: client(() => pythonProgram(pathOf('programs/kafka_python_client.py')), { codecs }),
  kafkajs: client(() => nodeProgram('kafkajs'), { codecs: ['none', 'gzip'] }),
  platformatic: client(() => nodeProgram('platformatic'), { codecs }),
  franzGo: client(async () => [...(await goProgram()), 'franz-go'], {
    codecs,
    cooperative: {},
    hasConsumerProtocol: true,
  }),
  sarama: client(async () => [...(await goProgram()), 'sarama'], { codecs }),
};

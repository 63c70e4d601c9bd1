import assert from 'node:assert/strict';
import { runCommand } from '../cluster/command-line.js';
import type { Properties } from '../cluster/kafka-access.js';
import type { Trial } from './trial.js';

/**
 * Checks the calls of consoles, with all permissions and with few. The program's command `describe`
 * prints a line `NAME VALUE` for each.
 *
 * @param trial has a topic and a group with its name. The topic has records in six partitions
 */
export async function checkMonitoring(command: readonly string[], trial: Trial): Promise<void> {
  const { name, target } = trial;
  const describe = async (settings: Properties): Promise<object> => {
    const args = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
    const output = await trial.run([...command, 'describe', name, ...args]);
    return Object.fromEntries(output.split('\n').map((line) => line.split('\t')));
  };
  const forAll = {
    ...{ brokers: '3', replicas: '18', reassignments: '{}' },
    ...{ quotas: '{}', features: '{}', acls: 'SecurityDisabledException' },
  };
  assert.deepEqual(await describe(target.access.java.certificate), {
    ...forAll,
    cluster: '[CREATE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE]',
    topic: '[READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS]',
    group: '[READ, DELETE, DESCRIBE]',
    ...{ disks: '3', seesOthers: 'true', hasProducers: 'true', voters: '3' },
  });
  const token = await runCommand(target.cluster, [
    'token',
    'create',
    '--log',
    name,
    '--allow',
    'produce',
    '--group',
    name,
  ]);
  assert.deepEqual(await describe(target.access.java.token(token.trim())), {
    ...forAll,
    cluster: '[DESCRIBE_CONFIGS, IDEMPOTENT_WRITE]',
    topic: '[WRITE, DESCRIBE, DESCRIBE_CONFIGS]',
    group: '[READ, DESCRIBE]',
    ...{ disks: '0', seesOthers: 'false' },
    ...{ hasProducers: 'TopicAuthorizationException', voters: '3' },
  });
}

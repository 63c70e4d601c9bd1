import type { Properties } from '../../cluster/kafka-access.js';
import { javaCommand, toolsClassPath } from '../installers.js';
import type { Installer, Trial } from '../trial.js';

/** The check of a program in Kafka's distribution. */
export function tool(check: (trial: Trial, classPath: string) => Promise<void>): Installer {
  return async () => {
    const classPath = await toolsClassPath();
    return {
      version: [...javaCommand(classPath, 'org.apache.kafka.tools.TopicCommand'), '--version'],
      check: (trial) => check(trial, classPath),
    };
  };
}

export function prefixed(prefix: string, settings: Properties): Properties {
  return Object.fromEntries(Object.entries(settings).map(([name, value]) => [`${prefix}.${name}`, value]));
}

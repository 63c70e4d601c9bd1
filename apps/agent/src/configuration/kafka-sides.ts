import type { Side } from '@commitlog/kafka-broker';
import { isWildcard } from '@commitlog/membership/core';
import type { Address } from '@commitlog/runtime';
import type { Configuration } from './settings.js';

/** The settings of one listener for Kafka's clients. */
interface SidePaths {
  readonly listen: 'kafka.listen' | 'kafka.external-listen';
  readonly advertise: 'kafka.advertise' | 'kafka.external-advertise';
  /** The address of gRPC for the same clients. */
  readonly grpc: 'advertise' | 'external.advertise';
}

export const kafkaSides: Readonly<Record<Side, SidePaths>> = {
  inside: { listen: 'kafka.listen', advertise: 'kafka.advertise', grpc: 'advertise' },
  outside: { listen: 'kafka.external-listen', advertise: 'kafka.external-advertise', grpc: 'external.advertise' },
};

/** The address that clients are told for a listener that has this port. */
export function kafkaAddressOf(paths: SidePaths, values: Partial<Configuration>, port: number): Address {
  const listen = values[paths.listen]!;
  const { host } = isWildcard(listen.host) ? (values[paths.grpc] ?? listen) : listen;
  return values[paths.advertise] ?? { host, port };
}

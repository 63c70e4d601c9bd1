import { type Limits, limitsDefault } from '@commitlog/api';

/**
 * Reserved file descriptors: 64 for files of the log, 64 for the admin address, and 64 for the data
 * directory, connections to other nodes and Node.js itself.
 */
const reserved = 192;
const clientsMax = 4096;
const nodesMax = 1024;
const httpClientsMax = 10_000;

export type ConnectionLimits = Pick<Limits, 'connectionsMax' | 'nodeConnectionsMax'>;

/**
 * Divides the process's file descriptors between connections, after the reserve for the log.
 * Without a free descriptor the log could not begin its next segment. Further connections are
 * closed at once.
 *
 * @param descriptorsMax `ulimit -n`
 */
export function connectionLimitsOf(descriptorsMax: number): ConnectionLimits {
  const left = Math.max(descriptorsMax - reserved, 16);
  const nodeConnectionsMax = Math.min(nodesMax, Math.floor(left / 4));
  return { connectionsMax: Math.min(clientsMax, left - nodeConnectionsMax), nodeConnectionsMax };
}

export type DescriptorShares = Readonly<
  Record<'httpConnectionsMax' | 'kafkaConnectionsMax' | 'grpcDescriptorsMax', number>
>;

/**
 * After the reserve, HTTP gets half of the descriptors, Kafka half of the rest, and gRPC the
 * others.
 */
export function descriptorSharesOf(
  descriptorsMax: number,
  { hasHttp, hasKafka }: { readonly hasHttp: boolean; readonly hasKafka: boolean },
): DescriptorShares {
  // The gateway accepts a tenth more connections, to refuse them with a response.
  const httpConnectionsMax = Math.min(httpClientsMax, Math.max(Math.floor((descriptorsMax - reserved) / 2.2), 8));
  const left = hasHttp ? descriptorsMax - Math.ceil(httpConnectionsMax * 1.1) : descriptorsMax;
  const kafkaConnectionsMax = Math.min(clientsMax, Math.max(Math.floor((left - reserved) / 2), 8));
  return { httpConnectionsMax, kafkaConnectionsMax, grpcDescriptorsMax: hasKafka ? left - kafkaConnectionsMax : left };
}

/**
 * Divides what clients may use between a server for the cluster's network, and one for clients
 * outside. Nodes do not use the second one.
 */
export function sharedLimitsOf(descriptorsMax: number): {
  readonly inside: Partial<Limits>;
  readonly outside: Partial<Limits>;
} {
  const { connectionsMax, nodeConnectionsMax } = connectionLimitsOf(descriptorsMax);
  const half = {
    connectionsMax: Math.floor(connectionsMax / 2),
    callsMax: limitsDefault.callsMax / 2,
    largeMessagesBytesMax: limitsDefault.largeMessagesBytesMax / 2,
  };
  return { inside: { ...half, nodeConnectionsMax }, outside: { ...half, nodeConnectionsMax: 1 } };
}

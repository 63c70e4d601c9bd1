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

/**
 * Limits the connections of HTTP clients to half of the descriptors after the reserve. The gateway
 * accepts a tenth more, to refuse them with a response.
 */
export function httpConnectionsMaxOf(descriptorsMax: number): number {
  return Math.min(httpClientsMax, Math.max(Math.floor((descriptorsMax - reserved) / 2.2), 8));
}

/** The descriptors that remain for everything else when there are HTTP clients. */
export function withoutHttp(descriptorsMax: number): number {
  return descriptorsMax - Math.ceil(httpConnectionsMaxOf(descriptorsMax) * 1.1);
}

/** Limits the connections of Kafka's clients to half of the descriptors after the reserve. */
export function kafkaConnectionsMaxOf(descriptorsMax: number): number {
  return Math.min(clientsMax, Math.max(Math.floor((descriptorsMax - reserved) / 2), 8));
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

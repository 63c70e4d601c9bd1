import {
  ApiServer,
  adminV1,
  groupsV1,
  type Handlers,
  logsV1,
  logV1,
  manyLogsV1,
  replicasV1,
  type ServerInit,
  type ServiceDefinition,
  tracing,
} from '@commitlog/api';
import { coordinatorV1, type Frames, inspectionV1, membershipV1, requestsV1, systemV1 } from '@commitlog/api/peer';
import { addressText, handshakeIn, type NewcomerHandlers } from '@commitlog/cluster';
import type { Logger } from '@commitlog/runtime';
import type { Configuration } from '../configuration/settings.js';
import {
  type ConnectionLimits,
  connectionLimitsOf,
  type ListenerLimits,
  sharedLimitsOf,
} from '../connection-limits.js';
import { notOpen, openedLater } from '../grpc/opened-later.js';
import type { Metrics } from '../observability/metrics.js';
import type { NodeSecurity } from '../security/node-security.js';
import type { ClusterNode } from './cluster-node.js';

type Settings = Configuration & { readonly descriptorsMax: number };

export interface GrpcServersComponents extends Pick<NodeSecurity, 'serverCredentials' | 'security'> {
  /** `undefined` until the node is open. */
  readonly node: () => ClusterNode | undefined;
  readonly metrics: Pick<Metrics, 'observer' | 'problem'>;
  readonly listeners: Pick<ListenerLimits, 'open'>;
  readonly logger: Logger;
}

/** The gRPC servers of a node, inside and outside the nodes' network, once they have started. */
export class GrpcServers {
  inside: ApiServer | undefined;
  outside: ApiServer | undefined;
  readonly #settings: Settings;
  readonly #with: GrpcServersComponents;

  constructor(settings: Settings, components: GrpcServersComponents) {
    this.#settings = settings;
    this.#with = components;
  }

  /** @param newcomer for a node with a new directory */
  async startInside(newcomer?: NewcomerHandlers): Promise<void> {
    const { listen, 'external.listen': outside, descriptorsMax } = this.#settings;
    const { node: opened } = this.#with;
    const limits = outside === undefined ? connectionLimitsOf(descriptorsMax) : sharedLimitsOf(descriptorsMax).inside;
    const server = this.#newServer('listen', { address: addressText(listen), limits });
    const serve = <S extends ServiceDefinition>(service: S, of: (node: ClusterNode) => Handlers<S>): void => {
      server.serve(
        service,
        openedLater(service, () => opened() && of(opened()!)),
      );
    };
    serve(logV1.LogDefinition, (node) => node.logService);
    serve(manyLogsV1.ManyLogsDefinition, (node) => node.manyLogsService);
    serve(logsV1.LogsDefinition, (node) => node.logsService);
    serve(groupsV1.GroupsDefinition, (node) => node.groupsService);
    serve(adminV1.AdminServiceDefinition, (node) => node.adminService);
    serve(replicasV1.ReplicasServiceDefinition, (node) => node.replicasService);
    serve(inspectionV1.InspectionServiceDefinition, (node) => node.inspectionService);
    server.serveFrames(
      (frames, principal) => opened()?.raftFrames(frames, principal) ?? refuseFrames(frames, newcomer),
    );
    serve(systemV1.SystemServiceDefinition, (node) => node.systemService);
    serve(requestsV1.RequestServiceDefinition, (node) => node.requestService);
    serve(coordinatorV1.CoordinatorServiceDefinition, (node) => node.coordinatorService);
    const membership = openedLater(membershipV1.MembershipServiceDefinition, () => opened()?.membershipService);
    server.serve(membershipV1.MembershipServiceDefinition, {
      ...membership,
      identify: (request, context) =>
        (opened() === undefined && newcomer ? newcomer.identify : membership.identify)(request, context),
    });
    await server.start();
    this.inside = server;
  }

  /** Serves clients outside the nodes' network. There are no services for nodes. */
  async startOutside({ external, replicasService }: ClusterNode): Promise<void> {
    const { 'external.listen': listen } = this.#settings;
    if (listen === undefined) return;
    const limits = sharedLimitsOf(this.#settings.descriptorsMax).outside;
    const server = this.#newServer('external.listen', { address: addressText(listen), limits });
    server.serve(logV1.LogDefinition, external.logService);
    server.serve(manyLogsV1.ManyLogsDefinition, external.manyLogsService);
    server.serve(logsV1.LogsDefinition, external.logsService);
    server.serve(groupsV1.GroupsDefinition, external.groupsService);
    server.serve(adminV1.AdminServiceDefinition, external.adminService);
    server.serve(replicasV1.ReplicasServiceDefinition, replicasService);
    await server.start();
    this.outside = server;
  }

  setServing(isServing: boolean): void {
    this.inside?.setServing(isServing);
    this.outside?.setServing(isServing);
  }

  #newServer(
    listener: 'listen' | 'external.listen',
    init: ServerInit & { readonly limits: ConnectionLimits },
  ): ApiServer {
    const { serverCredentials: credentials, security, metrics, listeners, logger } = this.#with;
    const isRemoteAllowed = this.#settings['insecure-remote'];
    // A blocked member of a consumer group answers no ping, and must keep its connection.
    const pingTimeoutMs = Math.max(10_000, this.#settings['group-member-timeout']);
    const server = new ApiServer(
      { ...init, isRemoteAllowed, limits: { ...init.limits, pingTimeoutMs } },
      {
        credentials,
        security,
        observers: [metrics.observer, tracing()],
        ...listeners.open(listener, init.limits.connectionsMax),
        onDefect: ({ id, method, error }) => {
          metrics.problem('defect');
          logger.error({ id, method, error }, 'internal error: clients receive its id');
        },
      },
    );
    server.setServing(false);
    return server;
  }
}

/** A node that is not open reads only the handshake of a Raft connection. */
function refuseFrames(frames: Frames, newcomer: NewcomerHandlers | undefined): Promise<never> {
  return frames.receive((frame) => {
    newcomer?.hear(handshakeIn(frame));
    throw notOpen();
  });
}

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
import { coordinatorV1, inspectionV1, membershipV1, raftV1, requestsV1, systemV1 } from '@commitlog/api/peer';
import { searchNames } from '@commitlog/catalog/internal';
import { AgentError, DataDirectory, type Identity } from '@commitlog/cluster';
import {
  Alarms,
  addressText,
  type HostNames,
  identify,
  introduce,
  KeyringFile,
  knownIdentity,
  type Newcomer,
  newId,
  Quarantine,
  settleIdentity,
} from '@commitlog/cluster/internal';
import { cursorsIn } from '@commitlog/groups/internal';
import type { Address, Clock, Datagrams, Files, Logger, Random } from '@commitlog/runtime';
import { ClusterNode } from './assembly/cluster-node.js';
import { grpcNetwork } from './assembly/network.js';
import { Closing } from './closing.js';
import { kafkaSides } from './configuration/kafka-sides.js';
import type { Configuration } from './configuration/settings.js';
import {
  connectionLimitsOf,
  httpConnectionsMaxOf,
  kafkaConnectionsMaxOf,
  sharedLimitsOf,
  withoutHttp,
} from './connection-limits.js';
import { consoleRoutes } from './console/routes.js';
import { notOpen, openedLater } from './grpc/opened-later.js';
import { HttpAccess } from './http/access.js';
import { HttpGateway } from './http/http-gateway.js';
import type { KafkaListener } from './kafka/listener.js';
import type { KafkaSockets } from './kafka/sockets.js';
import type { EndpointAnswer, EndpointRequest } from './observability/endpoints.js';
import { Endpoints } from './observability/endpoints.js';
import { LogActivity } from './observability/log-activity.js';
import { Metrics } from './observability/metrics.js';
import { TraceStreams } from './observability/trace-streams.js';
import { type NodeSecurity, openSecurity } from './security/node-security.js';

/** A listening server. */
export interface HttpListener {
  readonly port: number;
  close(): Promise<void>;
}

export interface AgentComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly datagrams: Datagrams;
  /** Needed only if `listen` or `advertise` is a host name. */
  readonly hosts?: HostNames;
  readonly logger: Logger;
  /** Starts a plain HTTP server. */
  readonly serveHttp: (
    at: Address,
    answer: (request: EndpointRequest) => Promise<EndpointAnswer>,
  ) => Promise<HttpListener>;
  /** Loads the sockets for Kafka's clients. Needed only with the setting `kafka.listen`. */
  readonly loadKafkaSockets?: () => Promise<KafkaSockets>;
  /**
   * Returns the HTML of `/timeline`, requested at `address`, which shows traces of its own server,
   * loopback and `origins`.
   */
  readonly timelinePage: (init: { readonly address: string; readonly origins: readonly string[] }) => string;
  readonly version: string;
  /** Maximum number of file descriptors of the process. Unlimited by default. */
  readonly descriptorsMax?: number;
  /**
   * Called when the node's disk or the protocol has failed permanently. The process should exit.
   */
  readonly onFailed?: (error: unknown) => void;
}

/** How long to wait for a node to respond before a cluster is created or joined. */
const identifyMs = 1000;

type MembershipDefinition = typeof membershipV1.MembershipServiceDefinition;

type Phase = 'starting' | 'serving' | 'stopping' | 'failed';

/** One node of a cluster: composes all components into a running server. */
export class Agent {
  readonly #configuration: Configuration;
  readonly #with: AgentComponents;
  readonly #closing: Closing;
  readonly #trace: TraceStreams;
  readonly #abort = new AbortController();
  #phase: Phase = 'starting';
  #security: NodeSecurity | undefined;
  #keyring: KeyringFile | undefined;
  #server: ApiServer | undefined;
  /** For clients outside the nodes' network. */
  #external: ApiServer | undefined;
  #node: ClusterNode | undefined;
  #quarantine: Quarantine | undefined;
  #admin: HttpListener | undefined;
  #http: HttpGateway | undefined;
  #kafka: KafkaListener | undefined;
  #starting: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;

  constructor(configuration: Configuration, components: AgentComponents) {
    this.#configuration = configuration;
    this.#with = components;
    this.#closing = new Closing(components);
    this.#trace = new TraceStreams(components);
  }

  /**
   * Resolves when this node serves requests. A new node waits until it can join a cluster, and a
   * node in quarantine until an operator has decided.
   *
   * @throws AgentError, AuthError, LogError, RaftError, LockedError if it cannot start. Nothing is
   *   left running then
   */
  start(): Promise<void> {
    this.#starting ??= this.#start().catch(async (error: unknown) => {
      await this.#closing.closeAll();
      throw error;
    });
    return this.#starting;
  }

  /**
   * Transfers leadership, ends streams with `STOPPING`, syncs and closes everything. A second call
   * waits for the first.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Address for clients and nodes, as `host:port`. */
  get address(): string {
    const { advertise, listen } = this.#configuration;
    const { host, port } = advertise ?? listen;
    return addressText({ host, port: port === 0 ? this.#port : port });
  }

  /**
   * Address for clients outside the nodes' network, as `host:port`; `undefined` without the setting
   * `external.listen`.
   */
  get externalAddress(): string | undefined {
    const { 'external.advertise': advertise, 'external.listen': listen } = this.#configuration;
    const told = advertise ?? listen;
    if (told === undefined || this.#external === undefined) return undefined;
    return addressText({ host: told.host, port: told.port === 0 ? this.#external.port : told.port });
  }

  /** Address of health checks, metrics and build information, as `host:port`. */
  get adminAddress(): string {
    if (this.#admin === undefined) throw new TypeError('the agent has not started');
    return addressText({ host: this.#configuration['admin-addr'].host, port: this.#admin.port });
  }

  /** URL for HTTP clients; `undefined` without the setting `http.addr`. */
  get httpUrl(): string | undefined {
    if (this.#http === undefined) return undefined;
    const { address, isSecure } = this.#http;
    return `${isSecure ? 'https' : 'http'}://${addressText(address)}`;
  }

  /** Address for Kafka's clients, as `host:port`; `undefined` without `kafka.listen`. */
  get kafkaAddress(): string | undefined {
    const address = this.#kafka?.addresses.get('inside');
    return address && addressText(address);
  }

  /** This node's part in the cluster. */
  get node(): ClusterNode {
    if (this.#node !== undefined) return this.#node;
    throw new TypeError('the agent is not running: await start()');
  }

  /** Reads certificates, policy and keyring again. Invalid files are logged, and change nothing. */
  async reload(): Promise<void> {
    const { logger } = this.#with;
    const failed = (error: unknown) =>
      logger.error({ error }, 'could not read all files again: the previous ones stay in use');
    const parts = [this.#security, this.#keyring, this.#http];
    await Promise.all(parts.map(async (part) => await part?.reload().catch(failed)));
    logger.info({}, 'read certificates, policy and keyring again');
  }

  /** Why clients should use other nodes; `undefined` if they can use this one. */
  get #notReady(): string | undefined {
    if (this.#quarantine?.obstacle !== undefined) return 'in quarantine';
    if (this.#phase !== 'serving') return this.#phase;
    if (this.#node?.isRemoved) return 'removed from the cluster';
    return this.#node?.hasCaughtUp ? undefined : 'catching up';
  }

  get #servesKafka(): boolean {
    return Object.values(kafkaSides).some(({ listen }) => this.#configuration[listen] !== undefined);
  }

  /** Maximum number of file descriptors for everything but the clients of HTTP and Kafka. */
  get #descriptorsMax(): number {
    const left = this.#descriptorsWithoutHttp;
    return this.#servesKafka ? left - kafkaConnectionsMaxOf(left) : left;
  }

  get #descriptorsWithoutHttp(): number {
    const { descriptorsMax = Number.POSITIVE_INFINITY } = this.#with;
    return this.#configuration['http.addr'] === undefined ? descriptorsMax : withoutHttp(descriptorsMax);
  }

  get #port(): number {
    if (this.#server !== undefined) return this.#server.port;
    throw new TypeError('the agent is not running: await start()');
  }

  async #start(): Promise<void> {
    const { clock, files, logger, version } = this.#with;
    const configuration = this.#configuration;
    this.#security = await openSecurity(configuration, this.#with);
    const { nodeId } = this.#security;
    this.#closing.add('security', () => this.#security!.stop());
    const newKafkaListener = this.#servesKafka ? await this.#loadKafka() : undefined;
    const activity = new LogActivity(clock);
    const alarms = new Alarms();
    const metrics = new Metrics(
      { node: nodeId, version },
      {
        clock,
        log: () => this.#node?.log,
        replicas: () => this.#node?.replicas ?? [],
        store: () => this.#node?.system.opened,
        gossip: () => this.#node?.gossip.membership,
        isRemoved: (node) => this.#node?.removed.has(node) === true,
        sleepingGroups: () => this.#node?.sleepingGroups,
        processorShortage: () => this.#node?.processorShortage,
        tls: this.#security.tls,
        audit: this.#security.audit,
        isReady: () => this.#notReady === undefined,
        alarms: () => this.#node && alarms.current,
        underReplicatedLogs: () => this.#node?.logs.underReplicated,
        traceViewers: () => this.#trace.viewers,
        logs: () => activity.observe(this.#node?.logSamples() ?? []),
        lastRuns: () => this.#node?.lastRuns() ?? [],
        pendingLetters: async () => (await this.#node?.pendingLetters()) ?? [],
        groupLags: async () => (await this.#node?.groupLags()) ?? [],
      },
    );
    await this.#serveAdmin(metrics, nodeId);
    const keyringPath = configuration['gossip.keyring'];
    if (keyringPath !== undefined) {
      this.#keyring = await KeyringFile.open(keyringPath, { files });
      const unwatch = this.#keyring.watch(clock, (reason) =>
        logger.error({ reason }, `cannot use the new gossip keyring, and keeps the previous keys: ${reason}`),
      );
      this.#closing.add('the gossip keyring', unwatch);
    }

    const directory = await DataDirectory.open(configuration['data-dir'], { files });
    this.#closing.add('the data directory', () => directory.close());
    const known = knownIdentity(directory, { nodeId, clusterName: configuration['cluster-name'] });
    if (known === undefined) await this.#settle(directory, metrics);
    const quarantine = await Quarantine.open(directory, this.#with);
    this.#quarantine = quarantine;
    this.#closing.add('the quarantine', () => quarantine.close());
    await quarantine.untilReleased(this.#abort.signal);
    this.#node = await ClusterNode.open(configuration, {
      ...this.#with,
      directory,
      quarantine,
      network: grpcNetwork,
      peers: this.#security.peers,
      tokens: this.#security.tokens,
      security: this.#security.security,
      keyring: this.#keyring,
      metrics,
      alarms,
      onFailed: (error) => this.#failed(error),
    });
    this.#closing.add('the node', () => this.#node!.close());
    // Also if it started before the node: it must stop first.
    this.#closing.add('the server', () => this.#server?.stop());
    this.#requireGoingOn();
    if (this.#server === undefined) await this.#serve(metrics);
    await this.#serveOutside(this.#node, metrics);
    await this.#node.start({ port: this.#port, address: this.address, externalAddress: this.externalAddress });
    this.#requireGoingOn();
    await this.#serveStreams(this.#node, metrics);
    this.#kafka = newKafkaListener?.(this.#node, metrics);
    this.#closing.add("the listener for Kafka's clients", () => this.#kafka?.stop());
    await this.#kafka?.start();
    const { clusterId, storageId } = this.#node.identity;
    this.#trace.start({ clusterId, nodeId, member: this.#node.log.member });
    this.#closing.add('the trace', () => this.#trace.close());
    this.#setServing(true);
    this.#phase = 'serving';
    logger.info({ node: nodeId, clusterId, storageId, address: this.address, version }, 'serving');
  }

  /**
   * Joins or creates a cluster. New nodes ask each other whether there is one, so this node serves
   * from here on. A node that belongs to a cluster serves only when its log is open, because
   * clients should use other nodes until then.
   */
  async #settle(directory: DataDirectory, metrics: Metrics): Promise<Identity> {
    const { clock, random, logger } = this.#with;
    const { nodeId, peers } = this.#security!;
    const { join, bootstrap, 'cluster-name': clusterName } = this.#configuration;
    const storageId = newId(random);
    const newcomer = (): Newcomer => {
      return { nodeId, storageId, bootstrap, join: join.map(addressText), advertised: this.address };
    };
    await this.#serve(metrics, (request, context) => introduce(request, context, newcomer(), directory));
    return await settleIdentity(
      directory,
      { ...newcomer(), clusterName },
      {
        identify: (target, self) => identify({ target, self, timeoutMs: identifyMs }, { credentials: peers.ofAnyNode }),
        ...{ random, clock, logger, signal: this.#abort.signal },
      },
    );
  }

  async #serveAdmin(metrics: Metrics, node: string): Promise<void> {
    const { serveHttp, version, timelinePage } = this.#with;
    const { 'admin-addr': at, 'timeline.remote': isRemote, 'timeline.origins': origins } = this.#configuration;
    const endpoints = new Endpoints({
      metrics,
      notReady: () => this.#notReady,
      notAlive: () => (this.#phase === 'failed' ? 'failed' : undefined),
      build: { name: 'commitlog-agent', version, node },
      trace: this.#trace,
      memberOf: async (name) => {
        const { catalog, replicas } = this.#node!.logs;
        const entry = await catalog.find(name);
        return entry && (await replicas.replicaOf(entry.log))?.member;
      },
      findPartitioned: async (name) => await this.#node?.logs.catalog.partitioned.find(name),
      timelinePage: (address) => timelinePage({ address, origins }),
      timelineAccess: { isRemote, origins, host: at.host },
      gatewayUrl: () => this.httpUrl,
    });
    const answer = endpoints.answer.bind(endpoints);
    this.#admin = await serveHttp(at, answer);
    this.#closing.add('the admin address', () => this.#admin!.close());
  }

  /** @param introduction answers `Identify` until the node is open */
  async #serve(metrics: Metrics, introduction?: Handlers<MembershipDefinition>['identify']): Promise<void> {
    const { listen, 'external.listen': outside } = this.#configuration;
    const descriptorsMax = this.#descriptorsMax;
    const limits = outside === undefined ? connectionLimitsOf(descriptorsMax) : sharedLimitsOf(descriptorsMax).inside;
    const server = this.#newServer({ address: addressText(listen), limits }, metrics);
    const serve = <S extends ServiceDefinition>(service: S, of: (node: ClusterNode) => Handlers<S>): void => {
      server.serve(
        service,
        openedLater(service, () => this.#node && of(this.#node)),
      );
    };
    serve(logV1.LogDefinition, (node) => node.logService);
    serve(manyLogsV1.ManyLogsDefinition, (node) => node.manyLogsService);
    serve(logsV1.LogsDefinition, (node) => node.logsService);
    serve(groupsV1.GroupsDefinition, (node) => node.groupsService);
    serve(adminV1.AdminServiceDefinition, (node) => node.adminService);
    serve(replicasV1.ReplicasServiceDefinition, (node) => node.replicasService);
    serve(inspectionV1.InspectionServiceDefinition, (node) => node.inspectionService);
    serve(raftV1.RaftServiceDefinition, (node) => node.raftService);
    server.serveFrames((frames, principal) => this.#node?.raftFrames(frames, principal) ?? Promise.reject(notOpen()));
    serve(systemV1.SystemServiceDefinition, (node) => node.systemService);
    serve(requestsV1.RequestServiceDefinition, (node) => node.requestService);
    serve(coordinatorV1.CoordinatorServiceDefinition, (node) => node.coordinatorService);
    const membership = openedLater(membershipV1.MembershipServiceDefinition, () => this.#node?.membershipService);
    server.serve(membershipV1.MembershipServiceDefinition, {
      ...membership,
      identify: (request, context) =>
        (this.#node === undefined && introduction ? introduction : membership.identify)(request, context),
    });
    await server.start();
    this.#server = server;
    this.#closing.add('the server', () => server.stop());
  }

  /** Serves clients outside the nodes' network. There are no services for nodes. */
  async #serveOutside({ external, replicasService }: ClusterNode, metrics: Metrics): Promise<void> {
    const { 'external.listen': listen } = this.#configuration;
    if (listen === undefined) return;
    const limits = sharedLimitsOf(this.#descriptorsMax).outside;
    const server = this.#newServer({ address: addressText(listen), limits }, metrics);
    server.serve(logV1.LogDefinition, external.logService);
    server.serve(manyLogsV1.ManyLogsDefinition, external.manyLogsService);
    server.serve(logsV1.LogsDefinition, external.logsService);
    server.serve(groupsV1.GroupsDefinition, external.groupsService);
    server.serve(adminV1.AdminServiceDefinition, external.adminService);
    server.serve(replicasV1.ReplicasServiceDefinition, replicasService);
    await server.start();
    this.#external = server;
    this.#closing.add('the server for clients outside', () => server.stop());
  }

  /** Serves the logs to HTTP clients. */
  async #serveStreams(node: ClusterNode, metrics: Metrics): Promise<void> {
    const configuration = this.#configuration;
    if (configuration['http.addr'] === undefined) return;
    const { clock, logger, descriptorsMax = Number.POSITIVE_INFINITY } = this.#with;
    const access = new HttpAccess(configuration, { ...this.#security!, clock, logger });
    this.#http = await HttpGateway.start(configuration, {
      ...{ ...this.#with, store: node.streams, tls: this.#security!.tls },
      connectionsMax: httpConnectionsMaxOf(descriptorsMax),
      authorize: (visit) => access.authorize(visit),
      isPublic: (log) => access.isPublic(log),
      isTrustedOrigin: (origin) => access.isTrustedOrigin(origin),
      onEnded: metrics.observeHttp,
      onFailure: (error) => {
        metrics.problem('defect');
        logger.error({ error }, 'an HTTP request failed');
      },
      routes: consoleRoutes({
        ...{ access, broker: node.broker, services: node, clock },
        hasLeader: () => node.view.leader !== undefined,
        findLog: (name, options) => node.logs.catalog.find(name, options),
        findDeadLetters: (source) => node.logs.catalog.findDeadLetters(source),
        riskOf: (log) => node.logs.riskOf(log),
        searchNames: (search) => searchNames(search, { store: node.system.store, clock }),
        cursorsIn: (logs) => cursorsIn(logs, { store: node.system.store, clock }),
        askStatus: (other, context) => node.statusOf(other, context),
        timeline: {
          address: { ...configuration['admin-addr'], port: this.#admin!.port },
          isRemote: configuration['timeline.remote'],
        },
      }),
    });
    this.#closing.add('the HTTP gateway', () => this.#http!.stop());
  }

  /** The code is loaded on demand, so that a node without this listener does not pay for it. */
  async #loadKafka(): Promise<(node: ClusterNode, metrics: Metrics) => KafkaListener> {
    const { loadKafkaSockets, clock, random, logger } = this.#with;
    if (loadKafkaSockets === undefined) throw new AgentError('settings', 'kafka.listen needs loadKafkaSockets');
    const [{ KafkaListener }, sockets] = await Promise.all([import('./kafka/listener.js'), loadKafkaSockets()]);
    const { security, tokens, tls } = this.#security!;
    const connectionsMax = kafkaConnectionsMaxOf(this.#descriptorsWithoutHttp);
    const components = { sockets, security, tokens, tls, clock, random, logger, connectionsMax };
    return (node, metrics) => new KafkaListener(this.#configuration, { ...components, node, metrics });
  }

  #newServer(init: ServerInit, metrics: Metrics): ApiServer {
    const { serverCredentials: credentials, security } = this.#security!;
    const isRemoteAllowed = this.#configuration['insecure-remote'];
    // A blocked member of a consumer group answers no ping, and must keep its connection.
    const pingTimeoutMs = Math.max(10_000, this.#configuration['group-member-timeout']);
    const server = new ApiServer(
      { ...init, isRemoteAllowed, limits: { ...init.limits, pingTimeoutMs } },
      {
        credentials,
        security,
        observers: [metrics.observer, tracing()],
        onDefect: ({ id, method, error }) => {
          metrics.problem('defect');
          this.#with.logger.error({ id, method, error }, 'internal error: clients receive its id');
        },
      },
    );
    server.setServing(false);
    return server;
  }

  #setServing(isServing: boolean): void {
    this.#server?.setServing(isServing);
    this.#external?.setServing(isServing);
  }

  async #stop(): Promise<void> {
    const { logger } = this.#with;
    const wasServing = this.#phase === 'serving';
    if (this.#phase !== 'failed') this.#phase = 'stopping';
    this.#abort.abort(new AgentError('stopped', 'the agent was stopped'));
    await this.#starting?.catch(() => {});
    logger.info({}, 'stopping');
    this.#setServing(false);
    if (wasServing && this.#configuration['leave-on-stop']) {
      await this.#node!.leave().catch((error: unknown) => {
        logger.error(
          { error },
          'this node could not leave, and is still a member: keep its data until `commitlog cluster remove` succeeds without a warning',
        );
      });
    } else if (wasServing) await this.#node!.handOver();
    await this.#closing.closeAll();
    logger.info({}, 'stopped');
  }

  #failed(error: unknown): void {
    this.#phase = 'failed';
    // If the agent is stopped during its start, the start fails instead of reporting that the node
    // serves.
    this.#abort.abort(error);
    this.#setServing(false);
    this.#with.logger.error({ error }, 'this node has failed permanently, and no longer serves requests');
    this.#with.onFailed?.(error);
  }

  #requireGoingOn(): void {
    this.#abort.signal.throwIfAborted();
  }
}

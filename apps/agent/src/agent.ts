import type { Bucket } from '@commitlog/bucket';
import { searchNames } from '@commitlog/catalog';
import {
  AgentError,
  addressText,
  type HostNames,
  joinIfNew,
  KeyringFile,
  openNodeDirectory,
  openNodeJournal,
  Quarantine,
} from '@commitlog/cluster';
import { cursorsIn } from '@commitlog/groups';
import {
  type Address,
  type Clock,
  type ConnectionLimit,
  type Datagrams,
  type Files,
  type Logger,
  type OnConnectionLimit,
  type Random,
  sleep,
} from '@commitlog/runtime';
import { ClusterNode } from './assembly/cluster-node.js';
import { GrpcServers } from './assembly/grpc-servers.js';
import { Closing } from './closing.js';
import { kafkaSides } from './configuration/kafka-sides.js';
import type { Configuration } from './configuration/settings.js';
import { adminConnectionsMax, type DescriptorShares, descriptorSharesOf, ListenerLimits } from './connection-limits.js';
import { consoleRoutes } from './console/routes.js';
import { clusterRecords } from './http/cluster-records.js';
import { clusterSchedules } from './http/cluster-schedules.js';
import { HttpGateway } from './http/http-gateway.js';
import type { KafkaListener } from './kafka/listener.js';
import type { KafkaSockets } from './kafka/sockets.js';
import { DiskSpaceWatch } from './observability/disk-space.js';
import { DiskSpeedWatch } from './observability/disk-speed.js';
import { type EndpointAnswer, type EndpointRequest, Endpoints } from './observability/endpoints.js';
import { limitWatch } from './observability/limit-watch.js';
import { Metrics } from './observability/metrics.js';
import { TraceStreams } from './observability/trace-streams.js';
import { listStoredLogs } from './offline/stored-ends.js';
import { ExpiryWatch } from './security/expiry-watch.js';
import { HttpAccess, httpCaller } from './security/http-access.js';
import { issuerWatch } from './security/issuer-watch.js';
import { kafkaSecurity } from './security/kafka-security.js';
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
    onConnectionLimit?: OnConnectionLimit,
    connections?: ConnectionLimit,
  ) => Promise<HttpListener>;
  /** Loads the sockets for Kafka's clients. Needed only with the setting `kafka.listen`. */
  readonly loadKafkaSockets?: () => Promise<KafkaSockets>;
  /** Returns the bucket of the setting `archive.url`, if there is one. The agent closes it. */
  readonly openBucket?: () => (Bucket & { close?(): void }) | undefined;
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
  /** Called when `stop` has closed everything. */
  readonly onStopped?: () => void;
}

export interface StopOptions {
  /**
   * Whether all nodes stop together. Then this one neither transfers leadership nor leaves, because
   * it would wait in vain for a successor. Default false.
   */
  readonly isWholeCluster?: boolean;
}

type Phase = 'starting' | 'serving' | 'stopping' | 'failed';

/** The default of `stop-delay`. Clients of other protocols find another node themselves. */
const httpStopDelayMs = 5000;

/** One node of a cluster: starts its parts and listeners in order, and stops them in reverse. */
export class Agent {
  readonly #configuration: Configuration;
  readonly #with: AgentComponents;
  readonly #closing: Closing;
  readonly #trace: TraceStreams;
  readonly #shares: DescriptorShares;
  readonly #listeners: ListenerLimits;
  readonly #abort = new AbortController();
  #phase: Phase = 'starting';
  #hasServedHttp = false;
  #isStopAnnounced = false;
  #security: NodeSecurity | undefined;
  #keyring: KeyringFile | undefined;
  #servers: GrpcServers | undefined;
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
    const listeners = { hasHttp: configuration['http.addr'] !== undefined, kafkaListeners: this.#kafkaListeners };
    this.#shares = descriptorSharesOf(components.descriptorsMax ?? Number.POSITIVE_INFINITY, listeners);
    this.#listeners = new ListenerLimits({ perAddressMax: configuration['connections.per-address'] }, components);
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
   * Fails the readiness check, but keeps serving for `stop-delay`, because load balancers need time
   * to notice. Call `stop` when it resolves.
   */
  async announceStop(): Promise<void> {
    if (this.#phase !== 'serving') return;
    const { clock, logger } = this.#with;
    const { view, identity } = this.node;
    const mayBeBalanced = this.#hasServedHttp && view.nodes().some((node) => node !== identity.nodeId);
    const delayMs = this.#configuration['stop-delay'] ?? (mayBeBalanced ? httpStopDelayMs : 0);
    if (delayMs === 0) return;
    logger.info({}, `stopping in ${delayMs / 1000} s: serving until load balancers have noticed (stop-delay)`);
    this.#isStopAnnounced = true;
    this.#servers?.setServing(false);
    this.#http?.disableKeepAlive();
    await sleep(delayMs, clock);
  }

  /**
   * Transfers leadership, ends streams with `STOPPING`, syncs and closes everything. A second call
   * waits for the first.
   */
  stop(options: StopOptions = {}): Promise<void> {
    this.#stopping ??= this.#stop(options);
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
    if (told === undefined || this.#servers?.outside === undefined) return undefined;
    return addressText({ host: told.host, port: told.port === 0 ? this.#servers.outside.port : told.port });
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
    if (this.#isStopAnnounced) return 'stopping';
    if (this.#node?.isRemoved) return 'removed from the cluster';
    if (!this.#node?.hasCaughtUp) return 'catching up';
    return this.#node.isCutOff ? 'cut off from a majority of the voters' : undefined;
  }

  get #kafkaListeners(): number {
    return Object.values(kafkaSides).filter(({ listen }) => this.#configuration[listen] !== undefined).length;
  }

  get #port(): number {
    if (this.#servers?.inside !== undefined) return this.#servers.inside.port;
    throw new TypeError('the agent is not running: await start()');
  }

  async #start(): Promise<void> {
    const { files, clock, logger, version } = this.#with;
    const configuration = this.#configuration;
    this.#security = await openSecurity(configuration, this.#with);
    const { nodeId, peers, tokens, security } = this.#security;
    this.#closing.add('security', () => this.#security!.stop());
    const newKafkaListener = this.#kafkaListeners > 0 ? await this.#loadKafka() : undefined;
    const metrics = this.#newMetrics(this.#security);
    await this.#serveAdmin(metrics, nodeId);
    await this.#openKeyring();
    const { bootstrap, 'cluster-name': clusterName, 'upgrade.assume-stopped': assumesStopped } = configuration;
    const join = configuration.join.map(addressText);
    const directory = await openNodeDirectory(
      { path: configuration['data-dir'], nodeId, clusterName, join, assumesStopped },
      { files, clock, logger, credentials: peers.ofAnyNode, signal: this.#abort.signal },
    );
    this.#closing.add('the data directory', () => directory.close());
    const descriptorsMax = this.#shares.grpcDescriptorsMax;
    const servers = new GrpcServers(
      { ...configuration, descriptorsMax },
      { ...this.#security, metrics, logger, listeners: this.#listeners, node: () => this.#node },
    );
    this.#servers = servers;
    this.#closing.add('the server', () => servers.inside?.stop());
    const finalizesManually = configuration['upgrade.finalize'] === 'manual';
    // No former peer can know a port that the system has just chosen.
    const bootstrapWaitMs = configuration.listen.port === 0 ? 0 : configuration['bootstrap-wait'];
    await joinIfNew(
      { nodeId, clusterName, bootstrap, bootstrapWaitMs, join, finalizesManually },
      {
        ...{ ...this.#with, directory, credentials: peers.ofAnyNode, signal: this.#abort.signal },
        serve: (newcomer) => servers.startInside(newcomer),
        address: () => this.address,
      },
    );
    const quarantine = await Quarantine.open(directory, this.#with);
    this.#quarantine = quarantine;
    this.#closing.add('the quarantine', () => quarantine.close());
    const onFailed = (error: unknown): void => this.#failed(error);
    const journal = await openNodeJournal({}, { ...this.#with, directory, quarantine, metrics, onFailed });
    this.#closing.add('the journal', () => journal.close());
    await quarantine.reportLogs(() => listStoredLogs(directory, this.#with));
    await quarantine.untilReleased(this.#abort.signal);
    const bucket = this.#with.openBucket?.();
    this.#closing.add('the bucket', () => bucket?.close?.());
    this.#node = await ClusterNode.open(configuration, {
      ...this.#with,
      ...{ directory, quarantine, journal, peers, tokens, security, metrics },
      keyring: this.#keyring,
      bucket,
      onFailed,
    });
    this.#closing.add('the node', () => this.#node!.close());
    // Also if it started before the node: it must stop first.
    this.#closing.add('the server', () => servers.inside?.stop());
    this.#abort.signal.throwIfAborted();
    if (servers.inside === undefined) await servers.startInside();
    await servers.startOutside(this.#node);
    this.#closing.add('the server for clients outside', () => servers.outside?.stop());
    await this.#node.start({ port: this.#port, address: this.address, externalAddress: this.externalAddress });
    this.#abort.signal.throwIfAborted();
    await this.#serveStreams(this.#node, metrics);
    this.#watchAlarms(this.#node, metrics);
    this.#kafka = newKafkaListener?.(this.#node, metrics);
    this.#closing.add("the listener for Kafka's clients", () => this.#kafka?.stop());
    await this.#kafka?.start();
    const { clusterId, storageId } = this.#node.identity;
    this.#trace.start({ clusterId, nodeId, member: this.#node.log.member });
    this.#closing.add('the trace', () => this.#trace.close());
    this.#servers?.setServing(true);
    this.#phase = 'serving';
    logger.info({ node: nodeId, clusterId, storageId, address: this.address, version }, 'serving');
  }

  async #openKeyring(): Promise<void> {
    const { clock, files, logger } = this.#with;
    const path = this.#configuration['gossip.keyring'];
    if (path === undefined) return;
    this.#keyring = await KeyringFile.open(path, { files });
    const unwatch = this.#keyring.watch(clock, (reason) =>
      logger.error({ reason }, `cannot use the new gossip keyring, and keeps the previous keys: ${reason}`),
    );
    this.#closing.add('the gossip keyring', unwatch);
  }

  /** Adds the alarms about the node's certificates, token issuer, disk and listeners. */
  #watchAlarms(node: ClusterNode, metrics: Metrics): void {
    const { files, clock, logger } = this.#with;
    const validities = () => ({ ...this.#security!.tls?.validities, http: this.#http?.validity });
    const expiry = new ExpiryWatch({ validities, clock });
    const speed = new DiskSpeedWatch({ clock });
    const space = new DiskSpaceWatch({ replicas: () => node.storedReplicas(), clock });
    const limits = limitWatch(() => [...node.limitUses(), ...this.#listeners.limitUses()]);
    for (const watch of [expiry, issuerWatch(this.#security!.tokens), speed, space, limits]) node.watchAlarms(watch);
    const unwatchSyncs = files.watchSyncs?.((timing) => {
      metrics.observeSync(timing);
      speed.observe(timing);
    });
    this.#closing.add('the watch of syncs', () => unwatchSyncs?.());
    const unwatchSpace = node.disk.forecast.watchOutlook((outlook) => {
      space.observe(outlook).catch((error: unknown) => logger.error({ error }, 'cannot find the largest logs'));
    });
    this.#closing.add('the watch of disk space', unwatchSpace);
  }

  #newMetrics({ nodeId, tls, audit }: NodeSecurity): Metrics {
    const { clock, version } = this.#with;
    const isReady = (): boolean => this.#notReady === undefined;
    return new Metrics(
      { node: nodeId, version },
      { node: () => this.#node, isReady, trace: this.#trace, tls, audit, clock },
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
    const { connections, onConnectionLimit } = this.#listeners.open('admin-addr', adminConnectionsMax);
    this.#admin = await serveHttp(at, answer, onConnectionLimit, connections);
    this.#closing.add('the admin address', () => this.#admin!.close());
  }

  /** Serves the logs to HTTP clients. */
  async #serveStreams(node: ClusterNode, metrics: Metrics): Promise<void> {
    const configuration = this.#configuration;
    if (configuration['http.addr'] === undefined) return;
    const { clock, logger } = this.#with;
    const access = new HttpAccess(configuration, { ...this.#security!, clock });
    this.#http = await HttpGateway.start(configuration, {
      ...{ ...this.#with, store: node.streams, tls: this.#security!.tls },
      records: clusterRecords(node.broker, clock),
      schedules: clusterSchedules(node.broker, clock),
      throttle: (action, caller) =>
        node.broker.throttle(
          action === 'produce' ? 'httpAppend' : 'httpRead',
          httpCaller(caller, Number.POSITIVE_INFINITY),
        ),
      ...this.#listeners.open('http.addr', this.#shares.httpConnectionsMax),
      authorize: (visit) => {
        this.#hasServedHttp = true;
        return access.authorize(visit);
      },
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
        riskOf: async (log) => node.logs.riskOf(log, await node.inSync.recent()),
        searchNames: (search) => searchNames(search, { store: node.system.store, clock }),
        cursorsIn: (logs, keysMax) => cursorsIn(logs, { store: node.system.store, clock }, keysMax),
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
    // One after the other: Jest cannot load two modules at once that import the same third one.
    const { KafkaListener } = await import('./kafka/listener.js');
    const sockets = await loadKafkaSockets();
    const { tokens, tls } = this.#security!;
    const security = kafkaSecurity(this.#configuration, this.#security!.security);
    const connectionsMax = this.#shares.kafkaConnectionsMax;
    const components = {
      sockets,
      security,
      tokens,
      tls,
      clock,
      random,
      logger,
      connectionsMax,
      listeners: this.#listeners,
    };
    return (node, metrics) => new KafkaListener(this.#configuration, { ...components, node, metrics });
  }

  async #stop({ isWholeCluster }: StopOptions): Promise<void> {
    const { logger } = this.#with;
    const needsSuccessor = this.#phase === 'serving' && !isWholeCluster;
    if (this.#phase !== 'failed') this.#phase = 'stopping';
    this.#abort.abort(new AgentError('stopped', 'the agent was stopped'));
    await this.#starting?.catch(() => {});
    logger.info({}, 'stopping');
    this.#servers?.setServing(false);
    this.#node?.broker.rates.stop();
    if (needsSuccessor && this.#configuration['leave-on-stop']) {
      await this.#node!.leave().catch((error: unknown) => {
        logger.error(
          { error },
          'this node could not leave, and is still a member: keep its data until `commitlog cluster remove NODE` succeeds without a warning',
        );
      });
    } else if (needsSuccessor) await this.#node!.handOver();
    await this.#closing.closeAll();
    logger.info({}, 'stopped');
    this.#with.onStopped?.();
  }

  #failed(error: unknown): void {
    this.#phase = 'failed';
    // If the agent is stopped during its start, the start fails instead of reporting that the node
    // serves.
    this.#abort.abort(error);
    this.#servers?.setServing(false);
    this.#with.logger.error({ error }, 'this node has failed permanently, and no longer serves requests');
    this.#with.onFailed?.(error);
  }
}

import type { CallContext, LeaderHint, logV1 } from '@commitlog/api';
import { localSession, type StallWatch } from '@commitlog/broker/internal';
import { ofThisNode } from '@commitlog/cluster/internal';
import { batchBytesMaxDefault } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import type { ClusterServer } from './grpc/listener.js';
import { LogHandlers } from './grpc/log-service.js';

export interface LogServiceComponents {
  /** The log with this name, `undefined` if it does not exist. */
  readonly logOf: (name: string) => ServedLog | undefined;
  /** The servers of the cluster, and the term of the leader among them. */
  readonly servers: () => {
    readonly servers: readonly ClusterServer[];
    readonly term: number;
    /** The largest batch that the cluster accepts, in bytes. Default 1 MiB. */
    readonly batchBytesMax?: number;
    /** Whether all nodes store compressed batches. Default: false. */
    readonly acceptsLz4?: boolean;
    readonly clusterId?: string;
  };
  /** Resolves when this node knows a leader of this term or a later one, or after a second. */
  readonly leaderOf?: (term: number, signal: AbortSignal) => Promise<void>;
  /** While this node stops: waits for the node that takes over, for a second at most. */
  readonly successor?: () => Promise<LeaderHint | undefined>;
  /**
   * Answers `Consume` and `ConsumeStream` as the older commit log service did: gRPC status 404 for
   * an offset outside the log, streams that start beyond the end wait for their offset, and records
   * have term 0. Default: false.
   */
  readonly legacyClients?: boolean;
  /** Without it, a failed `ProduceStream` waits for the outcomes of all its later records. */
  readonly clock?: Clock;
  /** Without it, `stall_timeout_ms` of a read is ignored. */
  readonly stalls?: StallWatch;
}

/** The gRPC service `log.v1.Log`, for a program that opens its replicated logs itself. */
export class LogService extends LogHandlers {
  constructor(components: LogServiceComponents) {
    let successor: LeaderHint | undefined;
    const local = {
      logOf: (name: string) => components.logOf(name),
      stalls: components.stalls,
      successorOf: async () => {
        const next = await components.successor?.();
        successor = next ?? successor;
        return next?.id;
      },
    };
    super({
      sessionOf: (context) => localSession(context, local),
      addressOf: (node) => [successor, ...components.servers().servers].find((each) => each?.id === node)?.address,
      serversOf: async ({ signal }, _log, termMin) => {
        if (termMin !== undefined) await components.leaderOf?.(termMin, signal);
        const { servers, term, batchBytesMax = batchBytesMaxDefault, acceptsLz4, clusterId } = components.servers();
        const encoded = servers.map(({ id, address, isLeader }) => ({ id, rpcAddr: address, isLeader }));
        return { servers: encoded, term: BigInt(term), batchBytesMax, acceptsLz4, clusterId };
      },
      features: { has: () => true },
      observeAppend: () => () => {},
      legacyClients: components.legacyClients ?? false,
      clock: components.clock,
    });
  }

  /** The servers of the cluster. A program may call it without arguments. */
  override getServers(
    request: logV1.GetServersRequest = {},
    context: CallContext = ofThisNode,
  ): Promise<logV1.GetServersResponse> {
    return super.getServers(request, context);
  }

  /** Appends a record. @param signal stops waiting @returns its offset */
  async answerProduce(
    request: logV1.ProduceRequest,
    context: CallContext,
    signal: AbortSignal = new AbortController().signal,
  ): Promise<number> {
    return Number((await this.produce(request, { ...context, signal })).offset);
  }

  /** Appends a batch. Returns the error of a refused batch as its response. */
  answerAppend(request: logV1.AppendRequest, context: CallContext): Promise<logV1.AppendResponse> {
    return this.openAppends(context).append(request);
  }
}

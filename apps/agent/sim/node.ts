import type { ApiChannel } from '@commitlog/api';
import type { Bucket } from '@commitlog/bucket';
import type { Network, StorageIds } from '@commitlog/cluster/test/internals.js';
import { type CommitHint, type CommitHints, memberId } from '@commitlog/raft';
import { isNoSpace } from '@commitlog/replicated-log';
import type { Logger } from '@commitlog/runtime';
import type { Sometimes } from '@commitlog/simulation';
import { type ProcessComponents, SimulatedMember, type World } from '@commitlog/simulation/cluster';
import type { Channels } from './network/channels.js';
import { type Gossip, NodeGossip } from './network/gossip.js';
import type { RaftLinks } from './network/raft-links.js';
import { transportOver } from './network/transport.js';
import { logsPath, NodeService } from './node-service.js';
import { ObservedHost } from './observed-host.js';
import type { Plan } from './plan.js';
import type { Quorums } from './quorums.js';
import { loggedStates } from './states.js';

export interface NodeInit {
  readonly node: string;
  readonly isFounder: boolean;
  readonly zone: string | undefined;
}

export interface NodeComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  readonly gossip: Gossip;
  readonly channels: Channels;
  readonly raftLinks: RaftLinks;
  /** The cluster that a new disk joins. A restore gives it another id. */
  readonly cluster: { id: string };
  readonly quorums: Quorums;
  readonly bucket: Bucket;
}

/**
 * `member`, `drained`: it stores logs, or gives them to other nodes. `removed`: the cluster does
 * without it. `dead`: the same, but no administrator has removed it yet.
 */
export type Fate = 'member' | 'drained' | 'removed' | 'dead';

/** A node of the cluster: its disk, and the processes that run on it. */
export class SimulatedNode extends SimulatedMember<NodeService, Plan> {
  fate: Fate = 'member';
  /** Whether it was removed and added again. Its fate stays `member` meanwhile. */
  hasReturned = false;
  /** Set once a journal in its cluster is damaged. Its run then judges quarantines by itself. */
  expectsDamage = false;
  /** When its next process starts, on the world's clock; `undefined` if none is planned. */
  startsAtMs: number | undefined;
  /** The bucket in the settings of its next process. */
  bucket: Bucket | undefined;
  readonly zone: string | undefined;
  /** For the calls of clients. */
  readonly channel: ApiChannel;
  /** The messages that its processes have logged as errors. */
  readonly errors: Set<string> = new Set();
  readonly #isFounder: boolean;
  /** No other fault loses them, so that each one is compared with the later leaders. */
  readonly #hints = new Map<string, CommitHint>();
  readonly #with: NodeComponents;

  constructor({ node, isFounder, zone }: NodeInit, components: NodeComponents) {
    super(node, components);
    this.zone = zone;
    this.bucket = components.bucket;
    this.channel = components.channels.open(node);
    this.#isFounder = isFounder;
    this.#with = components;
  }

  /** The member of `default`. */
  override get id(): string {
    return this.service?.member.self ?? this.node;
  }

  /** The ids of its disk and members, while it runs. */
  get storageIds(): StorageIds | undefined {
    return this.service?.node.identity;
  }

  protected override open({ transport, files, clock, random, onFailed }: ProcessComponents): {
    host: { start(): void; stop(): Promise<void> };
    opening: Promise<NodeService>;
  } {
    const { gossip, channels, raftLinks, quorums, cluster } = this.#with;
    const { node, zone, world } = this;
    const endpoint = { node, clock, isDead: false };
    this.disk.onOperation = ({ method, path }) => {
      if (method !== 'remove' || !path.endsWith('/MANIFEST') || !path.startsWith(`${logsPath}/`)) return;
      const [replica] = path.slice(logsPath.length + 1).split('/');
      quorums.deleted(memberId(node, replica!));
    };
    let host: ObservedHost | undefined;
    const network: Network = {
      newGossip: (...args) => new NodeGossip(gossip, ...args),
      newTransport: (...args) => transportOver(raftLinks.limit(transport), ...args),
      newChannel: (target) => channels.open(target, endpoint),
      newHost: (init, ofHost) => {
        const commits = this.expectsDamage ? ofHost.commits! : this.#remembering(ofHost.commits!);
        host = new ObservedHost(init, { ...ofHost, commits }, (group, member) => quorums.opened(group, member));
        return host;
      },
    };
    const opening = NodeService.open(
      { node, zone, plan: world.plan, clusterId: cluster.id, isFounder: this.#isFounder && this.wipes === 0 },
      {
        ...{ files, clock, random, onFailed, network },
        bucket: this.bucket,
        ...{ server: channels.listen(endpoint), host: () => host!, logger: this.#logger() },
      },
    );
    const start = (): void => {
      cluster.id = this.service!.node.identity.clusterId;
      void this.service!.start();
    };
    const stop = async (): Promise<void> => {
      endpoint.isDead = true;
      await host?.stop();
    };
    return { host: { start, stop }, opening };
  }

  #remembering(stored: CommitHints): CommitHints {
    return {
      ...stored,
      get: (group, member) => this.#hints.get(`${group} ${member}`),
      set: (group, member, hint) => {
        this.#hints.set(`${group} ${member}`, hint);
        stored.set(group, member, hint);
      },
    };
  }

  protected override problemOf(error: unknown): 'full' | undefined {
    for (let cause = error; cause instanceof Error; cause = cause.cause) if (isNoSpace(cause)) return 'full';
    return undefined;
  }

  #logger(): Logger {
    const at = (level: string) => (fields: object, message: string) => {
      const told = 'error' in fields ? { error: String(fields.error) } : {};
      this.world.trace(level, { node: this.node, message, ...fields, ...told });
      const state = 'reason' in fields ? `${message}: ${String(fields.reason)}` : message;
      if (loggedStates.includes(state)) this.#with.sometimes.reached(state);
      if (level === 'error') this.errors.add(message);
      // No other simulated fault makes an older copy, and the quarantine logs each finding.
      const finding = level === 'error' && !this.expectsDamage ? this.service?.finding : undefined;
      if (finding !== undefined) this.world.violated('no quarantine', `${this.node}: ${finding}`);
    };
    return { debug: () => {}, info: at('info'), warn: at('warn'), error: at('error') };
  }
}

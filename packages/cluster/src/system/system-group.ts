import type { Handlers } from '@commitlog/api';
import type { peerV1, systemV1 } from '@commitlog/api/peer';
import { KvStorage, KvStore, type KvStoreComponents, type KvStoreSettings, type StoreCopy } from '@commitlog/kv';
import { isJoint, memberId, nodeOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Logger } from '@commitlog/runtime';
import { type DataDirectory, type Identity, storageIdIn } from '../identity/data-directory.js';
import { decodeClusterState, encodeClusterState } from '../members/cluster-state.js';
import { Reconciler, type ReconcilerComponents, type ReconcilerInit } from '../members/reconciler.js';
import { storeBytesMax } from './budgets.js';
import { LastUses } from './last-uses.js';
import { SystemClient } from './system-client.js';
import { CurrentSystemLeader, type SystemPeers } from './system-leader.js';
import { systemService } from './system-service.js';
import type { SystemStore } from './system-store.js';

/** The group's id. */
export const systemId = 'system';
/** Maximum interval between two checks whether the group can be created. */
const everyMs = 200;
/** The same while `default` has a leader, which is about to name the founders or to send them. */
const withLeaderEveryMs = 5;
/** Delay after a failure, such as a full disk. */
const againMs = 5000;

export interface SystemGroupInit {
  readonly identity: Identity;
  readonly raft: NonNullable<KvStoreSettings['raft']>;
  readonly reconciler: ReconcilerInit;
  /** Keys that the store treats specially. The users of the store know them. */
  readonly prefixes: Pick<KvStoreSettings, 'unwatchedPrefixes' | 'essentialPrefixes' | 'seriesPrefixes'>;
}

export interface SystemGroupComponents
  extends Omit<KvStoreComponents, 'onRole'>,
    Pick<ReconcilerComponents, 'roster' | 'zones' | 'wakeup' | 'logger'> {
  /** The log `default`, which has the state of the cluster. */
  readonly log: Pick<ReplicatedLog, 'member' | 'metadata' | 'changeMetadata' | 'confirm'>;
  readonly directory: Pick<DataDirectory, 'identity' | 'systemPath' | 'change'>;
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
  /** Reaches the store's members on other nodes. */
  readonly peers: SystemPeers;
  readonly logger: Logger;
}

/**
 * This node's part in the group `system`, the key-value store of the cluster. The leader of
 * `default` names the founders in the cluster's state. Each node creates its member when it reads
 * that. A cluster stored by the first release has no such group until then.
 */
export class SystemGroup {
  /** For all parts of this node that read or write the store. */
  readonly store: SystemStore;
  /** For other nodes. */
  readonly service: Handlers<typeof systemV1.SystemServiceDefinition>;
  /** Complete only while this node leads the group. */
  readonly uses: LastUses;
  readonly #init: SystemGroupInit;
  readonly #with: SystemGroupComponents;
  readonly #stopped = new AbortController();
  readonly #leader: CurrentSystemLeader;
  #member: KvStore | undefined;
  #reconciler: Reconciler | undefined;
  #opening: Promise<unknown> = Promise.resolve();

  private constructor(init: SystemGroupInit, components: SystemGroupComponents) {
    this.#init = init;
    this.#with = components;
    const { self, clock, wakeup, peers } = components;
    const store = (): KvStore | undefined => this.#member;
    this.uses = new LastUses({ clock });
    this.service = systemService({ self, store, uses: this.uses });
    this.#leader = new CurrentSystemLeader({ store, peers, uses: this.uses, clock });
    this.store = new SystemClient({
      store,
      isFullFollower: () => this.isFullFollower,
      leader: this.#leader,
      clock,
      wakeup,
    });
  }

  /**
   * Opens this node's member, if it was created before.
   *
   * @throws LogError, RaftError if it is missing or damaged
   */
  static async open(init: SystemGroupInit, components: SystemGroupComponents): Promise<SystemGroup> {
    const group = new SystemGroup(init, components);
    if (init.identity.hasSystem) await group.#open();
    return group;
  }

  /** Whether this node's member gets no changes from the leader, because its disk is full. */
  get isFullFollower(): boolean {
    const member = this.#member?.member;
    return member !== undefined && !member.isLeader && member.status.isStorageRefusing;
  }

  /** This node's member; `undefined` until it is open. */
  get opened(): KvStore | undefined {
    return this.#member;
  }

  /** Whether this node leads the group. */
  get isLeader(): boolean {
    return this.#member?.member.isLeader === true;
  }

  /**
   * Tells the leader that clients have used these logs.
   *
   * @throws KvError if it may not have heard it
   */
  reportUse(logIds: readonly string[]): Promise<void> {
    return this.#leader.reportUse(logIds);
  }

  /** All keys at one instant during the call. @throws KvError */
  async copy(signal: AbortSignal): Promise<StoreCopy> {
    // After this linearizable read, the member is open and current.
    await this.store.range({ limit: 1, signal });
    return await this.#member!.copy({ consistency: 'serializable' });
  }

  /** Creates the member when the cluster needs it. */
  start(): void {
    void this.#run();
  }

  /** Starts no further changes of the members. */
  stop(): void {
    this.#stopped.abort();
    this.#reconciler?.stop();
  }

  /** Resolves when everything is synced. */
  async close(): Promise<void> {
    this.stop();
    await this.#opening.catch(() => {});
    this.#leader.close();
    await this.#member?.close();
  }

  async #run(): Promise<void> {
    const { log, wakeup, logger } = this.#with;
    const { signal } = this.#stopped;
    while (!signal.aborted && !this.#isFounded) {
      let pauseMs = log.member.leader === null ? everyMs : withLeaderEveryMs;
      try {
        await this.#found();
        signal.throwIfAborted();
        if (this.#member === undefined) this.#opening = this.#create();
        await this.#opening;
      } catch (error) {
        if (!signal.aborted) logger.warn({ error }, 'could not create the group `system`: trying again');
        pauseMs = againMs;
      }
      if (!this.#isFounded) await wakeup.next(pauseMs, signal);
    }
    if (signal.aborted) return;
    this.#reconciler = new Reconciler(this.#init.reconciler, {
      ...this.#with,
      group: this.#member!,
      onlyVoter: () => onlyVoterOf(this.#with.log),
    });
    this.#reconciler.start();
    wakeup.ring();
  }

  /**
   * Whether this node's member is open, and the founders are named. After a restore, the member
   * exists first.
   */
  get #isFounded(): boolean {
    return this.#member !== undefined && decodeClusterState(this.#with.log.metadata)?.system !== undefined;
  }

  /** Names the founders, if this node leads `default` and they are needed. */
  async #found(): Promise<void> {
    const { log, logger } = this.#with;
    const isNeeded = (metadata: string): boolean => {
      const state = decodeClusterState(metadata);
      return state !== undefined && state.system === undefined;
    };
    if (!log.member.isLeader || !isNeeded(log.metadata)) return;
    await log.changeMetadata((current) => {
      // After a restore, the group exists already, and other nodes may vote in `default` by now.
      const { configuration } = (this.#member ?? log).member.status.configuration;
      // An earlier leader may have named them, and a change of the members ends soon.
      if (!isNeeded(current) || isJoint(configuration)) return current;
      return encodeClusterState({ ...decodeClusterState(current)!, system: { founders: configuration.voters } });
    });
    const { system } = decodeClusterState(log.metadata)!;
    if (system !== undefined) logger.info({ founders: system.founders }, 'the cluster has a key-value store now');
  }

  /**
   * Opens this node's member, if it is needed. Creates the directory before, and notes it in
   * `IDENTITY`, before the member takes part: a member that has voted must never be created again.
   */
  async #create(): Promise<void> {
    const { log, directory, files, clock } = this.#with;
    if (directory.identity!.hasSystem) return await this.#open();
    const founders = decodeClusterState(log.metadata)?.system?.founders;
    if (founders === undefined) return;
    const { node, ...settings } = this.#settings;
    const isFounder = founders.includes(memberId(node, settings.storageId));
    const first = isFounder ? { founders: { voters: founders, learners: [] } } : {};
    const { id: _, raft: __, ...ofStorage } = settings;
    const storage = await KvStorage.open({ ...ofStorage, ...first }, { files, clock });
    await storage.close();
    await directory.change({ hasSystem: true });
    await this.#open();
    // It would campaign only at its first tick.
    if (isFounder && founders.length === 1) this.#member!.found();
  }

  async #open(): Promise<void> {
    const { wakeup, logger } = this.#with;
    this.#member = await KvStore.open(
      { ...this.#settings, create: false },
      {
        ...this.#with,
        onRole: (role, term, leader, cause) => {
          logger.info({ group: systemId, role, term, leader }, `raft: ${role} in term ${term} (${cause})`);
          // Another leader may know later uses, so an expiry in progress must not use these.
          this.uses.restart();
          wakeup.ring();
        },
      },
    );
  }

  get #settings(): KvStoreSettings & { readonly storageId: string } {
    const { identity, raft, prefixes } = this.#init;
    const { clusterId, nodeId } = identity;
    const storageId = storageIdIn(systemId, identity);
    return {
      ...{ id: systemId, node: nodeId, dir: this.#with.directory.systemPath, cluster: clusterId, storageId, raft },
      stateBytesMax: storeBytesMax,
      // A snapshot frees only whole segments, and most clusters write little.
      segmentBytes: 2 * 1024 * 1024,
      ...prefixes,
    };
  }
}

/** The node that alone votes in a group; `undefined` if several do, or if that is changing. */
function onlyVoterOf({ member }: Pick<ReplicatedLog, 'member'>): string | undefined {
  const { configuration } = member.status.configuration;
  const [voter, ...others] = configuration.voters;
  return voter === undefined || others.length > 0 || isJoint(configuration) ? undefined : nodeOf(voter);
}

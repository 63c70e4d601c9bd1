import {
  type KeyValue,
  KvError,
  type KvStore,
  type RequestId,
  type Transaction,
  type TransactionResult,
} from '@commitlog/kv';
import { nodeOf } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import { isReplaced, PendingAnswers } from '../peers/pending-answers.js';
import type { LastUses } from './last-uses.js';

/**
 * The leader of the cluster's key-value store, for one attempt at a write. A `KvError` says whether
 * something was written: `unknown` if the leader did not answer.
 */
export interface SystemLeader {
  openSession(signal?: AbortSignal): Promise<number>;
  transact(transaction: Transaction, request: Required<RequestId>, signal?: AbortSignal): Promise<TransactionResult>;
}

/** The store's member on another node. Its calls fail with `not-leader` if it does not lead. */
export interface SystemPeer extends SystemLeader {
  /** A linearizable read. */
  get(key: string, signal?: AbortSignal): Promise<KeyValue | undefined>;
  /** Tells the leader that clients have used these logs. */
  reportUse(logIds: readonly string[]): Promise<void>;
}

/** Reaches the other nodes. */
export interface SystemPeers {
  /** Returns `undefined` while the address of the node is unknown. */
  of(node: string): SystemPeer | undefined;
  close(): void;
}

export interface SystemLeaderComponents {
  /** This node's member, which knows the leader; `undefined` until it is open. */
  readonly store: () => Pick<KvStore, 'member' | 'openSession' | 'transact'> | undefined;
  readonly peers: SystemPeers;
  readonly uses: LastUses;
  readonly clock: Clock;
}

/** Asks this node's member if it leads, and otherwise the node that does. */
export class CurrentSystemLeader implements SystemPeer {
  readonly #with: SystemLeaderComponents;
  readonly #pending: PendingAnswers;

  constructor(components: SystemLeaderComponents) {
    this.#with = components;
    this.#pending = new PendingAnswers(components);
  }

  async openSession(signal?: AbortSignal): Promise<number> {
    const store = requireOpen(this.#with.store());
    if (store.member.isLeader) return await store.openSession();
    return await this.#ask(store.member, (leader) => leader.openSession(signal));
  }

  async transact(
    transaction: Transaction,
    request: Required<RequestId>,
    signal?: AbortSignal,
  ): Promise<TransactionResult> {
    const store = requireOpen(this.#with.store());
    if (store.member.isLeader) return await store.transact(transaction, request);
    return await this.#ask(store.member, (leader) => leader.transact(transaction, request, signal));
  }

  async get(key: string, signal?: AbortSignal): Promise<KeyValue | undefined> {
    const { member } = requireOpen(this.#with.store());
    return await this.#ask(member, (leader) => leader.get(key, signal));
  }

  async reportUse(logIds: readonly string[]): Promise<void> {
    const store = requireOpen(this.#with.store());
    if (store.member.isLeader) this.#with.uses.add(logIds);
    else await this.#ask(store.member, (leader) => leader.reportUse(logIds));
  }

  close(): void {
    this.#with.peers.close();
  }

  /** Stops waiting when another leader is known: these calls are safe to repeat there. */
  #ask<T>(member: Pick<KvStore['member'], 'leader' | 'state'>, call: (leader: SystemPeer) => Promise<T>): Promise<T> {
    const { leader, state } = member;
    if (state !== 'running') throw new KvError('closed', 'this node is stopping, so nothing was written');
    const peer = leader === null ? undefined : this.#with.peers.of(nodeOf(leader));
    if (leader === null || peer === undefined) {
      throw new KvError('not-leader', 'no leader of the key-value store is known, so nothing was written', { leader });
    }
    const lostError = () => new KvError('unknown', 'the leader of the key-value store was replaced before it answered');
    return this.#pending.wait(call(peer), () => isReplaced(nodeOf(leader), member), lostError);
  }
}

/** @throws KvError if this node's member is not open yet */
export function requireOpen<S>(store: S | undefined): S {
  if (store !== undefined) return store;
  const message = 'the cluster has no key-value store yet: it creates one once every node runs a release that knows it';
  throw new KvError('unavailable', message);
}

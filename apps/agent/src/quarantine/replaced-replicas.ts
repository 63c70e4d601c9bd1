import type { Clock } from '@commitlog/runtime';
import type { Alarm } from '../cluster/alarms.js';
import { seeQuarantineDocs } from './quarantine.js';

export interface ReplacedReplicasComponents {
  /** The other nodes that are in quarantine. */
  readonly quarantinedNodes: () => readonly string[];
  /** Whether an operator has accepted this replica after a conflict. */
  readonly wasAccepted: (id: string) => boolean;
  readonly setAside: (id: string) => Promise<void>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/** Time for an older copy to learn from this node that it is one, and to say so. */
const noticeMs = 5000;

/**
 * A replica that has left its group meets no leader, so it finds no conflict. If an older copy has
 * voted, it may still have the only copy of some records.
 */
export class ReplacedReplicas {
  readonly #with: ReplacedReplicasComponents;
  readonly #kept = new Set<string>();
  #noticedAtMs: number | undefined;

  constructor(components: ReplacedReplicasComponents) {
    this.#with = components;
  }

  /**
   * Call this before a closed replica is deleted. One that was in doubt is set aside instead.
   *
   * @returns false if it must stay for now, also in the catalog, where `commitlog restore` finds it
   */
  async release(id: string, { hasMetLeader }: { readonly hasMetLeader: boolean }): Promise<boolean> {
    const { quarantinedNodes, wasAccepted, setAside, clock } = this.#with;
    if (quarantinedNodes().length > 0) {
      this.#kept.add(id);
      return false;
    }
    if (this.#kept.has(id) || wasAccepted(id)) {
      await setAside(id);
      this.#kept.delete(id);
      return true;
    }
    if (hasMetLeader) return true;
    this.#noticedAtMs ??= clock.monotonicMs() + noticeMs;
    return clock.monotonicMs() >= this.#noticedAtMs;
  }

  alarms(): readonly Alarm[] {
    const [node] = this.#with.quarantinedNodes();
    if (node === undefined || this.#kept.size === 0) return [];
    const message = `It keeps replicas that the cluster has replaced. If ${node} has run from an older copy, they may have missing records: save them before you end its quarantine. ${seeQuarantineDocs}.`;
    return [{ kind: 'replaced-replicas', message, isWarning: true }];
  }
}

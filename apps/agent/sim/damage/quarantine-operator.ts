import { decideQuarantine, type QuarantinedLog, readQuarantine, readQuarantinedLogs } from '@commitlog/cluster';
import { PowerCutError, type Sometimes } from '@commitlog/simulation';
import type { SimulatedNode } from '../node.js';
import { dataPath } from '../node-service.js';
import type { WriterComponents } from '../operations/writer.js';
import { isSetAside } from './journal-damage.js';

export const operatorStates = {
  accept: 'an operator accepted a node with a damaged journal',
  discard: 'an operator discarded a node with a damaged journal',
} as const;

/** Decides about the quarantines that follow one power cut, as the manual advises. */
export class QuarantineOperator {
  /** The logs that each node with a damaged journal has listed. */
  readonly reports: Map<SimulatedNode, readonly QuarantinedLog[]> = new Map();
  readonly #damaged: ReadonlyMap<SimulatedNode, Buffer | undefined>;
  readonly #mayDiscard: boolean;
  readonly #with: WriterComponents & { readonly sometimes: Sometimes };
  #isStopped = false;

  /** @param damaged what is left of each damaged journal */
  constructor(
    damaged: ReadonlyMap<SimulatedNode, Buffer | undefined>,
    components: WriterComponents & { readonly sometimes: Sometimes },
  ) {
    const { world, fleet } = components;
    this.#damaged = damaged;
    this.#mayDiscard = 2 * damaged.size < fleet.nodes.length && world.random.chance(0.4);
    this.#with = components;
  }

  async run(): Promise<void> {
    const { world, fleet } = this.#with;
    for (; !this.#isStopped; await world.wait(400)) {
      for (const node of fleet.nodes) {
        await this.#visit(node).catch((error: unknown) => {
          // The next visit finds the disk as the power cut has left it.
          if (!(error instanceof PowerCutError)) throw error;
        });
      }
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #visit(node: SimulatedNode): Promise<void> {
    const { world, sometimes } = this.#with;
    const { disk } = node;
    const findings = (await readQuarantine(dataPath, disk)).filter(({ action }) => action === undefined);
    const [first] = findings;
    if (first === undefined) return;
    if (!this.#damaged.has(node) || !first.isJournalLoss) return await this.#endConflict(node, first.message);
    const logs = await readQuarantinedLogs(dataPath, disk);
    if (logs === undefined) return;
    const journal = this.#damaged.get(node);
    if (journal !== undefined && !isSetAside(disk, journal))
      world.violated('a damaged journal is kept', `${node.node}: ${first.message}`);
    this.reports.set(node, logs);
    const action = this.#mayDiscard && logs.every(({ hasOtherReplica }) => hasOtherReplica) ? 'discard' : 'accept';
    world.trace('decision', { node: node.node, action, logs });
    sometimes.reached(operatorStates[action]);
    await decideQuarantine(dataPath, action, disk);
  }

  /** A replica may have records that its group has lost, or be unable to compare them. */
  async #endConflict(node: SimulatedNode, message: string): Promise<void> {
    const { world, fleet } = this.#with;
    if (this.#damaged.size === 0 || fleet.nodes.length === 1)
      world.violated('no quarantine', `${node.node}: ${message}`);
    world.trace('conflict', { node: node.node, damaged: [...this.#damaged.keys()].map((each) => each.node), message });
    await decideQuarantine(dataPath, 'discard', node.disk);
  }
}

import type { StateMachine } from '@commitlog/raft';
import { bufferOf, type Clock, sleep } from '@commitlog/runtime';
import {
  type ArchiveComponents,
  type LogState,
  NodeArchive,
  type ReplicatedLog,
  type ReplicatedLogComponents,
  type ReplicatedLogSettings,
} from '../../src/index.js';
import { slowFiles } from '../compaction/slow-files.js';
import { Member } from '../member.js';
import { deletionWaitMs, type Store } from './store.js';

const checkMs = 200;
/** The deadlines and retries of requests pass this much faster, so that they fit into a run. */
const haste = 40;

/** A node with an archived log. It compares its state with the model whenever that changes. */
export class ArchivedMember extends Member {
  readonly #store: Store;
  #state: LogState | undefined;

  constructor(node: string, store: Store) {
    super(node, store);
    this.#store = store;
  }

  #checkState(): void {
    const { model, plan } = this.#store;
    if (this.#state !== undefined) model.checkState(this.node, this.#state, plan.limits.indexObjects);
  }

  protected override openLog(
    settings: ReplicatedLogSettings,
    components: ReplicatedLogComponents,
  ): Promise<ReplicatedLog> {
    const { plan, world } = this.#store;
    const { host, clock, files } = components;
    const open = host.open.bind(host);
    host.open = (id, init, parts) => open(id, init, { ...parts, machine: this.#watched(parts.machine) });
    return super.openLog(
      { ...settings, archive: plan.limits, retention: { ...settings.retention, checkMs } },
      {
        ...components,
        files: slowFiles(files, plan.slowRate, { clock, random: world.random }),
        archive: this.#archiveOf(components),
        isRetentionCurrent: () => this.#fromCatalog(clock, () => true),
        fill: async ({ state }) => {
          this.#state = state;
          this.#checkState();
        },
      },
    );
  }

  #archiveOf({ clock, random }: ReplicatedLogComponents): ArchiveComponents {
    const store = this.#store;
    const hasty: Clock = {
      wallMs: () => clock.wallMs(),
      monotonicMs: () => clock.monotonicMs() * haste,
      after: (delayMs, callback) => clock.after(Math.ceil(delayMs / haste), callback),
    };
    const node = new NodeArchive({}, { bucket: async () => store.bucket, clock: hasty, random });
    return {
      objects: node.objectsOf('cluster', 'log'),
      policy: () => {
        const afterMs = store.afterMs();
        return afterMs === undefined ? {} : { afterMs };
      },
      isCurrent: () => this.#fromCatalog(clock, () => true),
      readNote: () => this.#fromCatalog(clock, () => store.note),
      writeNote: (offset) =>
        this.#fromCatalog(clock, () => {
          store.note = { offset, round: this.world.nowMs };
          return store.note;
        }),
      mayDelete: (noted) => this.#fromCatalog(clock, () => this.world.nowMs - noted >= deletionWaitMs),
    };
  }

  /** The catalog takes a while to answer. */
  async #fromCatalog<T>(clock: Clock, answer: () => T): Promise<T> {
    await sleep(this.world.random.below(30), clock);
    return answer();
  }

  #watched(machine: StateMachine): StateMachine {
    return {
      ...machine,
      apply: (entries) => {
        for (const { data } of entries) this.#store.model.commit(bufferOf(data));
        const result = machine.apply(entries);
        this.#checkState();
        return result;
      },
      restore: (snapshot) => {
        const result = machine.restore!(snapshot);
        this.#checkState();
        if (this.log && this.#state?.archive) this.sometimes.reached('archive: a snapshot brought an archive');
        return result;
      },
    };
  }
}

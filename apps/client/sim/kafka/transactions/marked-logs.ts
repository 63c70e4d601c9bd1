import { ApiError } from '@commitlog/api';
import { sleep } from '@commitlog/runtime';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Decision, Marker, ProducerClaim } from './plan.js';

/** Is told the outcome of a batch. */
type Batch = (outcome: Decision) => void;

interface Open {
  readonly log: string;
  readonly begin: Marker;
  readonly batches: Batch[];
}

/** Maximum delay of a marker whose sender has got an error. */
const lateMsMax = 8000;

/** What logs do with markers and transactional batches. They stall, and get markers late. */
export class MarkedLogs {
  readonly #world: World;
  readonly #sometimes: Sometimes;
  /** This map and the next are by log and producer id. */
  readonly #open: Map<string, Open> = new Map();
  readonly #lastNumbers: Map<string, number> = new Map();
  readonly #stalledUntilMs: Map<string, number> = new Map();

  constructor({ world, sometimes }: { readonly world: World; readonly sometimes: Sometimes }) {
    this.#world = world;
    this.#sometimes = sometimes;
  }

  get open(): readonly Open[] {
    return [...this.#open.values()];
  }

  stall(log: string, ms: number): void {
    this.#stalledUntilMs.set(log, this.#world.nowMs + ms);
  }

  async mark(log: string, marker: Marker): Promise<void> {
    const world = this.#world;
    const { random, plan, clock } = world;
    await world.wait(plan.networkMsMax);
    const isStalled = world.nowMs < (this.#stalledUntilMs.get(log) ?? 0);
    if (isStalled || (!world.isHealed && random.chance(plan.lossRate))) {
      if (random.chance(0.1)) clock.after(random.below(lateMsMax), () => this.#apply(log, marker));
      await sleep(300, clock);
      throw new ApiError('ABORTED', 'the log has no leader');
    }
    this.#apply(log, marker);
    await world.wait(plan.networkMsMax);
  }

  /** @returns false if the producer has no open transaction with this epoch in the log */
  append(log: string, { producerId, epoch }: ProducerClaim, batch: Batch): boolean {
    const open = this.#open.get(`${log} ${producerId}`);
    if (open?.begin.epoch !== epoch) return false;
    open.batches.push(batch);
    return true;
  }

  #apply(log: string, marker: Marker): void {
    const key = `${log} ${marker.producerId}`;
    const [open, last] = [this.#open.get(key), this.#lastNumbers.get(key) ?? 0];
    const { kind, number } = marker;
    this.#world.trace('marker', { log, ...marker });
    if (number < last) this.#sometimes.reached('a late marker was ignored');
    if (number < last || (number === last && kind === 'begin')) return;
    this.#lastNumbers.set(key, number);
    this.#open.delete(key);
    for (const tell of open?.batches ?? []) tell(number === last && kind === 'commit' ? 'commit' : 'abort');
    if (kind === 'begin') this.#open.set(key, { log, begin: marker, batches: [] });
  }
}

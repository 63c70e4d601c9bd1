import { drawHealthyPlan, HealthyRun } from '@commitlog/agent/sim/healthy-run.js';
import type { SimulatedNode } from '@commitlog/agent/sim/node.js';
import { Writer } from '@commitlog/agent/sim/operations/writer.js';
import { type Plan, randomOf } from '@commitlog/agent/sim/plan.js';
import { Violation } from '@commitlog/simulation/cluster';
import { type Client, type ClientComponents, mebibyte } from './client.js';
import { History, offsetsByLabel } from './history.js';

/** How a client appends to one log. */
export interface Load {
  /** The sizes from which that of each value is drawn. */
  readonly valueBytes: readonly number[];
  readonly pauseMsMax: number;
  /** It ends after this many bytes. Default: when its client is closed, or the run ends. */
  readonly totalBytes?: number;
}

/** A quantity that must stay within a limit. */
export interface Bound {
  readonly invariant: string;
  /** With its unit. */
  readonly what: string;
  readonly max: number;
  readonly measure: () => number;
}

export const modestLoad: Load = { valueBytes: [100], pauseMsMax: 400 };

/** Three nodes with the product's limits, whose logs have groups of their own. */
export function drawAppendPlan(seed: string): Plan {
  const networkMsMax = randomOf(seed).fork('append plan').pick([1, 5]);
  return { ...drawHealthyPlan(seed), networkMsMax, segmentBytes: mebibyte, graceMs: 600_000 };
}

/** Clients append to a cluster. At the end, the logs must agree with all answers. */
export abstract class AppendRun extends HealthyRun {
  /** The highest value of each {@link Bound}. */
  readonly peaks: Record<string, number> = {};
  protected readonly components: ClientComponents = { world: this.world, fleet: this.fleet };
  readonly #histories: History[] = [];
  readonly #openClients = new Set<Client>();
  #logs: readonly Writer[] = [];

  get acknowledged(): number {
    return this.#histories.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
  }

  protected async createLogs(names: readonly string[]): Promise<void> {
    this.#logs = names.map((name) => new Writer(name, 3, this.components));
    await this.form(this.#logs);
  }

  protected startLoad(client: Client, log: string, load: Load): History {
    const history = new History(client.name, log, this.world.clock);
    this.#histories.push(history);
    this.#openClients.add(client);
    void this.#keepAppending(client, history, load);
    return history;
  }

  protected async close(clients: readonly Client[]): Promise<void> {
    for (const client of clients) this.#openClients.delete(client);
    await this.untilAnswered(Promise.all(clients.map((client) => client.close())));
  }

  /** Asks the leaders of all logs to hand over to this node. */
  protected async transferLeaderships({ node }: SimulatedNode): Promise<void> {
    const groups = this.fleet.members.flatMap(({ service }) => [...service!.logs.replicas.groups()]);
    const transfers = groups.flatMap(([, { member }]) => {
      const to = member.status.configuration.configuration.voters.find((voter) => voter.startsWith(`${node}@`));
      return member.isLeader && to !== undefined && to !== member.self ? [member.transfer(to)] : [];
    });
    await this.untilAnswered(Promise.allSettled(transfers));
  }

  /** Lets time pass, and checks the bounds meanwhile. */
  protected async watch(durationMs: number, bounds: readonly Bound[]): Promise<void> {
    for (const endMs = this.world.nowMs + durationMs; this.world.nowMs < endMs; await this.world.pass(20)) {
      for (const bound of bounds) this.require(bound);
    }
  }

  protected require({ invariant, what, max, measure }: Bound): void {
    const value = Math.round(measure());
    this.peaks[what] = Math.max(value, this.peaks[what] ?? 0);
    if (value > max) throw new Violation(invariant, `${what}: expected at most ${max}, got ${value}`);
  }

  protected requireNoErrors(histories: readonly History[]): void {
    for (const { firstError } of histories) {
      if (firstError !== undefined) throw new Violation('appends wait instead of failing', firstError);
    }
  }

  /** Ends the loads, waits for their answers, and compares these with the logs. */
  protected async finish(): Promise<void> {
    this.world.isHealed = true;
    const waiting = (): History | undefined => this.#histories.find(({ unansweredBytes }) => unansweredBytes > 0);
    if (!(await this.world.until(() => waiting() === undefined, 30_000))) {
      throw new Violation(
        'every append is answered',
        `one to "${waiting()!.log}" has waited ${waiting()!.waitedMs} ms`,
      );
    }
    await this.close([...this.#openClients]);
    for (const log of this.#logs) {
      const reading = log.read();
      await this.untilAnswered(reading);
      const stored = offsetsByLabel(await reading);
      for (const history of this.#histories) if (history.log === log.name) history.check(stored);
    }
  }

  async #keepAppending(client: Client, history: History, load: Load): Promise<void> {
    const { world } = this;
    let leftBytes = load.totalBytes ?? Number.POSITIVE_INFINITY;
    while (leftBytes > 0 && !world.isHealed && this.#openClients.has(client)) {
      const bytes = world.random.pick(load.valueBytes);
      leftBytes -= bytes;
      await client.append(history.log, history.next(bytes));
      await world.wait(load.pauseMsMax);
    }
  }
}

/** `prefix-0`, `prefix-1` and so on. */
export function numbered(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}-${at}`);
}

/** A state of this node that an operator must know about. */
export interface Alarm {
  /** A fixed name, such as `clock-ahead`. */
  readonly kind: string;
  /** Whole sentences: what was found, and what to do. Readers put the node's id before them. */
  readonly message: string;
  /** Whether the cluster still counts as healthy. Default: false. */
  readonly isWarning?: boolean;
}

/** Collects the alarms of a node, for `commitlog cluster status`, the console and the metrics. */
export class Alarms {
  readonly #sources: (() => Iterable<Alarm>)[] = [];

  /** @param source returns the present alarms. Each request for the status calls it */
  watch(source: () => Iterable<Alarm>): void {
    this.#sources.push(source);
  }

  get current(): readonly Alarm[] {
    return this.#sources.flatMap((source) => [...source()]);
  }
}

/** How much of a limit is in use. The node warns before it is reached. */
export interface LimitUse {
  /** What is counted, in the plural, such as `logs`. Unique on a node. */
  readonly what: string;
  readonly used: number;
  readonly max: number;
  /** Returns whole sentences: what happens at the limit, and what to do. */
  readonly advice: () => string;
}

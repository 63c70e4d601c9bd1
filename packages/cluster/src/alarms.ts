import { type Clock, type Logger, repeat, type Timer } from '@commitlog/runtime';

/** A state of this node that an operator must know about. */
export interface Alarm {
  /** A fixed name, such as `clock-ahead`. */
  readonly kind: string;
  /** Whole sentences: what was found, and what to do. Readers put the node's id before them. */
  readonly message: string;
  /** Whether the cluster still counts as healthy. Default: false. */
  readonly isWarning?: boolean;
  /** Tells alarms of one kind apart, such as the node that is behind. Each is logged. */
  readonly subject?: string;
}

/** Finds alarms that also go into the node's log. */
export interface AlarmWatch {
  readonly logging: AlarmLogging;
  /** @param use the log asks every few seconds, so that answer must be cheap. Default: `status` */
  alarms(use?: 'status' | 'log'): Iterable<Alarm>;
}

export interface AlarmLogging {
  /** The sentence before the message of an alarm, if that calls the node "it". */
  readonly headline?: string;
  /** The line after the last alarm of the watch has ended. */
  readonly ended: string;
  /** A shorter alarm is not logged. Default: 0. */
  readonly delayMs?: number;
  /** An alarm that returns within this time counts as the same one. Default: 0. */
  readonly calmMs?: number;
  /** Whether alarms that are no warnings are logged as warnings too, instead of as errors. */
  readonly onlyWarns?: boolean;
}

export interface AlarmsComponents {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A watch, and what the log has been told about it. */
interface Watched {
  readonly watch: AlarmWatch;
  /** By kind and subject: when an alarm was last found, and when it is logged next. */
  readonly found: Map<string, { readonly atMs: number; readonly dueMs: number }>;
  isEndDue: boolean;
}

const checkEveryMs = 5000;
/** A lasting alarm is logged again after this time, because old lines get rotated away. */
const remindEveryMs = 86_400_000;

/**
 * Collects the alarms of a node, for `commitlog cluster status`, the console and the metrics. It
 * also logs when those of a watch begin and end, because it may be long until the status is read.
 */
export class Alarms {
  readonly #with: AlarmsComponents;
  readonly #sources: (() => Iterable<Alarm>)[] = [];
  readonly #watched: Watched[] = [];
  #timer: Timer | undefined;

  constructor(components: AlarmsComponents) {
    this.#with = components;
  }

  /** @param source returns the present alarms. Only requests for the status or metrics call it */
  add(source: () => Iterable<Alarm>): void {
    this.#sources.push(source);
  }

  /** Adds the alarms of a watch, and logs them from now on. */
  watch(watch: AlarmWatch): void {
    const watched: Watched = { watch, found: new Map(), isEndDue: false };
    this.add(() => watch.alarms());
    this.#watched.push(watched);
    this.#logChanges(watched);
  }

  get current(): readonly Alarm[] {
    return this.#sources.flatMap((source) => [...source()]);
  }

  start(): void {
    this.#timer?.cancel();
    this.#timer = repeat({ everyMs: checkEveryMs }, this.#with.clock, () => {
      for (const watched of this.#watched) this.#logChanges(watched);
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #logChanges(watched: Watched): void {
    const { clock, logger } = this.#with;
    const { watch, found } = watched;
    const { headline, ended, delayMs = 0, calmMs = 0, onlyWarns } = watch.logging;
    const nowMs = clock.monotonicMs();
    for (const { kind, subject = '', message, isWarning } of watch.alarms('log')) {
      const key = `${kind} ${subject}`;
      const dueMs = found.get(key)?.dueMs ?? nowMs + delayMs;
      const isDue = nowMs >= dueMs;
      found.set(key, { atMs: nowMs, dueMs: isDue ? nowMs + remindEveryMs : dueMs });
      if (!isDue) continue;
      logger[isWarning || onlyWarns ? 'warn' : 'error']({ kind }, headline ? `${headline}. ${message}` : message);
      watched.isEndDue = true;
    }
    for (const [key, { atMs }] of found) if (nowMs - atMs > calmMs) found.delete(key);
    if (found.size > 0 || !watched.isEndDue) return;
    watched.isEndDue = false;
    logger.info({}, ended);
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

import { ApiError } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import type { CatalogLog, KeyPlacement } from '@commitlog/catalog';
import { keyPlacementOf, partitionedNameOf } from '@commitlog/catalog';
import { ofThisNode } from '@commitlog/cluster';
import type { RecordView } from '@commitlog/record';
import { hasErrorCode, type Logger, mapAtOnce } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import type { StrayKeys } from '../reads/stray-keys.js';
import { type RepeatComponents, repeatUntilDeadline } from '../routing/repeat.js';
import type { Logs } from '../routing/routes.js';
import { findMisplaced } from './misplaced-keys.js';

export interface PlacementChecksComponents extends RepeatComponents {
  readonly logs: Pick<Logs, 'catalog'>;
  readonly strayKeys: Pick<StrayKeys, 'check'>;
  readonly features: Features;
  readonly logger?: Pick<Logger, 'warn'>;
}

/** This node's last check of a partitioned log. */
interface Check {
  /** That of the log when the check began. A later one makes the next check due. */
  readonly epoch: number;
  /** When the next one is due, by the monotonic clock; `undefined` while this one runs. */
  dueMs: number | undefined;
  /** Present while appends wait for the result. */
  awaited: Promise<void> | undefined;
}

/** The first appends wait this long for the check, which is enough for a small log. */
const waitMsMax = 1000;
/** Compaction may have removed the misplaced keys of a log after this time. */
const againMs = { afterResult: 3_600_000, afterError: 60_000 };
const callMsMax = 30_000;
const partitionsAtOnce = 8;
const rememberedMax = 10_000;

/**
 * Closes a compacted log to misplaced keys, once a client has written by its hash and it holds
 * none. Each step follows from the catalog, so any node continues. See
 * docs/internals/key-placement.md.
 */
export class PlacementChecks {
  readonly #with: PlacementChecksComponents;
  readonly #checks: Map<string, Check> = new Map();
  readonly #stopped = new AbortController();

  constructor(components: PlacementChecksComponents) {
    this.#with = components;
  }

  /**
   * Call this for each batch that no Kafka client has sent.
   *
   * @returns present while the answer to the batch should wait. It never rejects
   */
  noteWrite(log: CatalogLog, records: () => Iterable<RecordView>): Promise<void> | undefined {
    const { partition, settings } = log;
    if (partition === undefined || settings.compaction === undefined || partition.count === 1) return undefined;
    const { clock, features } = this.#with;
    const { state, epoch } = keyPlacementOf(partition);
    if (state === 'hash' || state === 'any' || !features.has('keyPlacement')) return undefined;
    const last = this.#checks.get(partition.of);
    if (last !== undefined && last.dueMs === undefined) return last.awaited;
    if (last !== undefined && last.epoch >= epoch && clock.monotonicMs() < last.dueMs!) return undefined;
    if (findMisplaced(log, records()) !== undefined) return undefined;
    return this.#begin(partitionedNameOf(log)!, partition.of, epoch, { isAwaited: last === undefined });
  }

  stop(): void {
    this.#stopped.abort(new ApiError('STOPPING', 'this node is stopping'));
  }

  #begin(name: string, id: string, epoch: number, { isAwaited }: { readonly isAwaited: boolean }): Check['awaited'] {
    const { clock, logger } = this.#with;
    const { promise, resolve } = Promise.withResolvers<void>();
    const check: Check = { epoch, dueMs: undefined, awaited: isAwaited ? promise : undefined };
    this.#checks.delete(id);
    const [oldest] = this.#checks.set(id, check).keys();
    if (this.#checks.size > rememberedMax) this.#checks.delete(oldest!);
    const endWait = (): void => {
      check.awaited = undefined;
      resolve();
    };
    const timer = clock.after(waitMsMax, endWait);
    const end = (delayMs: number): void => {
      check.dueMs = clock.monotonicMs() + delayMs;
      timer.cancel();
      endWait();
    };
    this.#decide(name, id).then(
      () => end(againMs.afterResult),
      (error: unknown) => {
        if (!this.#stopped.signal.aborted && !hasErrorCode(error, 'LOG_NOT_FOUND', 'not-found'))
          logger?.warn({ error, log: name }, 'cannot check where a log has its keys: trying again at a later append');
        end(againMs.afterError);
      },
    );
    return check.awaited;
  }

  async #decide(name: string, id: string): Promise<void> {
    const { partitioned } = this.#with.logs.catalog;
    const options = { signal: this.#stopped.signal };
    // This also takes an interrupted step to all partitions.
    const found = await partitioned.resolve(name, options);
    const logs = found?.logs.filter((log) => log !== undefined) ?? [];
    // A deleted partition may come back with any keys.
    if (found?.partitioned.id !== id || logs.length < found.logs.length) return;
    let placement = keyPlacementOf(found.partitioned);
    const enter = async (state: KeyPlacement['state']): Promise<void> => {
      placement = keyPlacementOf(await partitioned.placeKeys(id, { state, epoch: placement.epoch + 1 }, options));
    };
    // Without the first search, a log that lives on misplaced keys would refuse them for a moment.
    if (placement.state === 'auto' && !(await this.#holdsMisplaced(logs))) await enter('closing');
    if (placement.state === 'closing') await enter((await this.#holdsMisplaced(logs)) ? 'auto' : 'hash');
  }

  async #holdsMisplaced(logs: readonly CatalogLog[]): Promise<boolean> {
    const { strayKeys, clock } = this.#with;
    let isFound = false;
    await mapAtOnce(logs, partitionsAtOnce, async ({ name: log, id: logId }) => {
      for (let next: number | undefined = 0; next !== undefined && !isFound;) {
        const fromOffset: number = next;
        const caller: Caller = { ...ofThisNode, signal: this.#stopped.signal, deadlineMs: clock.wallMs() + callMsMax };
        const part = await repeatUntilDeadline(caller, this.#with, (limited) =>
          strayKeys.check({ log, logId }, fromOffset, limited),
        );
        isFound ||= part.hasMisplaced;
        next = part.nextOffset;
      }
    });
    return isFound;
  }
}

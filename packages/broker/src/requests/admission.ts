import { ApiError } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { contentTypeOf, isFencedForJson, isSealed, mayLackSeal } from '@commitlog/catalog';
import { BatchError, type RecordView, records } from '@commitlog/record';
import { isJson } from '@commitlog/runtime';
import type { Obstacle } from '../append/wait.js';
import type { WaitReason } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import type { EventSources } from '../routing/log-events.js';
import type { LogRouter } from '../routing/log-router.js';
import type { Appender, LocalAppender, Logs, WantedLog } from '../routing/routes.js';
import { isSettled, settled } from '../routing/settling.js';
import type { ScheduleAdmission, ScheduleTerms } from '../schedules/schedule-admission.js';
import { jsonErrorOf } from './json-checks.js';
import { MisplacedKeys, type MisplacedKeysComponents } from './misplaced-keys.js';
import { MovedKeys } from './moved-keys.js';
import type { PlacementChecks } from './placement-checks.js';
import type { StreamUses } from './stream-uses.js';

export interface AdmissionComponents extends EventSources, MisplacedKeysComponents {
  readonly placements: Pick<PlacementChecks, 'noteWrite'>;
  readonly logs: Logs;
  readonly router: LogRouter;
  readonly scheduleAdmission: Pick<ScheduleAdmission, 'admit'>;
  readonly uses: Pick<StreamUses, 'use'>;
}

interface BatchKind {
  readonly isRequest?: boolean;
  readonly allowsMovedKeys?: boolean | undefined;
  readonly scheduleTerms?: ScheduleTerms | undefined;
}

/**
 * What every append passes between its permission check and its replica, as a batch or as an HTTP
 * request: lookup (deleted, expired, sealed) and route on each node, then content type, keys and
 * time to live on the leader.
 */
export class Admission {
  readonly #with: AdmissionComponents;
  readonly #movedKeys: MovedKeys;
  readonly #misplacedKeys: MisplacedKeys;

  constructor(components: AdmissionComponents) {
    this.#with = components;
    this.#movedKeys = new MovedKeys(components);
    this.#misplacedKeys = new MisplacedKeys(components);
  }

  /**
   * As {@link appenderOf}, if that needs no waiting. So the batches of a bundle reach their logs in
   * one loop.
   */
  knownAppender(name: string, caller: Caller, wanted?: WantedLog): Appender | undefined {
    const { router, logs } = this.#with;
    const fixed = router.knownAppender(name, caller, wanted);
    if (fixed !== undefined || caller.signal.aborted) return fixed;
    const found = router.locateAtOnce(name, wanted);
    if (found === undefined || !isSettled(found)) return undefined;
    const appender = router.appenderAt(found, caller, wanted);
    if (appender.replica === undefined) return appender;
    const isInDoubt = doubtAbout(appender, logs.isCatchingUp) !== undefined || this.#movedKeys.isWaiting(appender);
    return isInDoubt ? undefined : appender;
  }

  /** Finds the replica on this node, or the other node, that gets an append. */
  async appenderOf(
    name: string,
    caller: Caller,
    wanted?: WantedLog,
    onWait?: (reason: WaitReason) => void,
  ): Promise<Appender> {
    const { router, logs } = this.#with;
    const known = this.knownAppender(name, caller, wanted);
    if (known !== undefined) return known;
    try {
      const isCatchingUp = logs.isCatchingUp === true;
      const located = await router.locateForAppend(name, caller, wanted);
      const lookup = { locateAgain: () => router.locate(name, caller, wanted), onWait, signal: caller.signal };
      const found = await settled(located, lookup, this.#with);
      const appender = router.appenderAt(found, caller, wanted);
      // The next node checks the name itself. This one may never catch up, if its disk is full.
      if (appender.replica === undefined) return appender;
      if (this.#movedKeys.isWaiting(appender)) await this.#movedKeys.refresh(appender);
      if (wanted?.isCurrent === true) return appender;
      const doubt = doubtAbout(appender, isCatchingUp);
      if (doubt === undefined) return appender;
      if (doubt === 'sealed') await router.names.catchUp(name);
    } catch (error) {
      if (isUncertain(error)) throw new ApiError('NO_LEADER', error.message, { retryAfterMs: 100, cause: error });
      throw wanted?.logId === undefined ? router.appendError(error, name, caller) : error;
    }
    // Otherwise, a deleted log could acknowledge the append.
    return await this.appenderOf(name, caller, { ...wanted, isCurrent: true }, onWait);
  }

  /** Present while a new partition must take no append. Ask this before {@link admit}. */
  fenceOf(appender: LocalAppender): Obstacle | undefined {
    return this.#movedKeys.fenceOf(appender);
  }

  /**
   * Checks a batch, and passes it to the replica before it returns.
   *
   * @param append gets the replica's `refusalIfNew`: the type and the rules for keys can change
   *   after a batch was stored
   * @throws ApiError `INVALID_REQUEST`
   */
  admit<Result>(
    appender: LocalAppender,
    batch: Buffer,
    { isRequest, allowsMovedKeys, scheduleTerms }: BatchKind,
    append: (refusalIfNew: ApiError | undefined) => Promise<Result>,
  ): Promise<Result> {
    const { log, expectedMetadata = '' } = appender;
    const { uses, placements, scheduleAdmission } = this.#with;
    if (log.scheduleOf !== undefined) {
      if (scheduleTerms?.isScheduler === false) requireContentType(scheduleTerms.rules, batch);
      return scheduleAdmission.admit(log, recordsOf(batch), scheduleTerms, append);
    }
    // The body of a request was parsed to cut it into records, if the log had this type then.
    const isChecked = isRequest && log.stream?.typeEpoch === undefined;
    const takesJson = (!isChecked && isJson(contentTypeOf(log))) || isFencedForJson(expectedMetadata, log);
    const wrongType = takesJson ? notJson(log.name, batch) : undefined;
    uses.use(log);
    const all = (): Iterable<RecordView> => recordsOf(batch);
    const moved = allowsMovedKeys ? undefined : this.#movedKeys.refusalOf(appender, all);
    const refusal = wrongType ?? moved ?? missingKey(log, batch) ?? this.#misplacedKeys.refusalOf(appender, all);
    // A batch that allows moved keys has not got its partition from the log's hash.
    const checked = refusal === undefined && !allowsMovedKeys ? placements.noteWrite(log, all) : undefined;
    const appended = append(refusal);
    return checked === undefined ? appended : appended.then((result) => checked.then(() => result));
  }
}

/**
 * Whether the error of a lookup would say that the append may be in the log, although it was never
 * sent. The scheduler would not hold it, and kafkajs would repeat the other batches of its request.
 */
function isUncertain(error: unknown): error is ApiError {
  return error instanceof ApiError && (error.code === 'UNAVAILABLE' || error.code === 'OUTCOME_UNKNOWN');
}

/** Why a log may be deleted, although this node's copy of the catalog has it. */
function doubtAbout(
  { log, replica, expectedMetadata = '' }: LocalAppender,
  isCatchingUp = false,
): 'sealed' | 'unconfirmed' | undefined {
  if (isSealed(log, expectedMetadata)) return 'sealed';
  return isCatchingUp || mayLackSeal(log, replica) ? 'unconfirmed' : undefined;
}

/**
 * A compacted log keeps the newest record of each key, and could never remove one without a key.
 *
 * @returns an error if the log is compacted, and a record has no key
 */
function missingKey({ name, settings }: CatalogLog, batch: Buffer): ApiError | undefined {
  if (settings.compaction === undefined) return undefined;
  for (const { key } of recordsOf(batch)) {
    if (key !== undefined) continue;
    const message = `log "${name}" takes only records with a key, because it is compacted: found one without. No record of this batch was appended`;
    return new ApiError('INVALID_REQUEST', message, { metadata: { field: 'batch', problem: 'no-key' } });
  }
  return undefined;
}

/**
 * HTTP clients get the records of such a log as one JSON array, which a single other record would
 * break.
 *
 * @throws ApiError `INVALID_REQUEST` if the log takes only JSON, and a value is something else
 */
export function requireContentType(log: Pick<CatalogLog, 'name' | 'stream'>, batch: Buffer): void {
  const refusal = isJson(contentTypeOf(log)) ? notJson(log.name, batch) : undefined;
  if (refusal !== undefined) throw refusal;
}

function notJson(name: string, batch: Buffer): ApiError | undefined {
  for (const record of recordsOf(batch)) {
    const cause = jsonErrorOf(record);
    if (cause === undefined) continue;
    const message = `log "${name}" takes only JSON, because it has the type application/json: ${cause.message}. No record of this batch was appended`;
    return new ApiError('INVALID_REQUEST', message, { metadata: { field: 'batch', problem: 'not-json' }, cause });
  }
  return undefined;
}

/** The records in a batch. A batch that cannot be read has none: the log refuses it. */
function* recordsOf(batch: Buffer): Generator<RecordView> {
  try {
    yield* records(batch);
  } catch (error) {
    if (!(error instanceof BatchError)) throw error;
  }
}

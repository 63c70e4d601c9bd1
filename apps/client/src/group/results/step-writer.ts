import { inspect } from 'node:util';
import { partitioningOf } from '@commitlog/api/client';
import { type RecordInput, replayGroupOf } from '@commitlog/record';
import { hasInvalidKey, isDeletion } from '../../append/batch-records.js';
import { expectedRefusalOf } from '../../append/record-refusal.js';
import { CommitlogError } from '../../errors.js';
import { sharesOf } from '../../logs/group-messages.js';
import { localCopyOf } from '../../public/record.js';
import type { OutputLogs } from '../world.js';
import { GroupOutput } from './group-output.js';
import { callOutput, type OutputComponents, type OutputWorker } from './output-calls.js';
import type { OutputFinder, WantedCount } from './output-finder.js';
import { checksumOf, type HandledRange, type InputRange, StepHistory } from './step-history.js';
import type { StepOutcome } from './steps.js';
import { keylessPartitionOf, type Result, type Route } from './written-results.js';

export interface StepWriterInit {
  readonly group: string;
  /** Name of the output: a log or a partitioned log. */
  readonly to: string;
}

export interface StepWriterComponents extends OutputComponents {
  readonly finder: OutputFinder;
  /** As `onError`, for a problem that a person must look at. */
  readonly warn: (error: CommitlogError) => void;
}

/** The results of consecutive input records, none of which became a dead letter. */
interface Step extends HandledRange {
  readonly results: readonly Result[];
}

/** Number of partitions that a survey asks at a time. */
const surveyedMax = 32;
/** Number of dead letters that are kept for a later survey. The first ones matter. */
const lettersMax = 100;

/**
 * Writes the results for one input log exactly once, one step at a time. A step is one batch in
 * each partition that it has results for. A plain log counts as one partition.
 *
 * An owner may die in the middle of a step. The next one handles the records of that step again,
 * and leaves out the results that their partitions have. It opens a partition only to write to it,
 * unless a former owner may have written beyond the cursor: then it surveys all.
 */
export class StepWriter {
  readonly #init: StepWriterInit;
  readonly #worker: OutputWorker;
  readonly #with: StepWriterComponents;
  /** The partitions that were taken over from the former owner. */
  readonly #outputs = new Map<number, GroupOutput>();
  #target: OutputLogs = { logs: [] };
  #history: StepHistory;
  #hasSought = false;
  #isSurveyed = false;
  /** Dead letters for which a survey may still find results, with the offsets in their source. */
  readonly #letters = new Map<number, number>();

  constructor(init: StepWriterInit, worker: OutputWorker, components: StepWriterComponents) {
    this.#init = init;
    this.#worker = worker;
    this.#with = components;
    this.#history = new StepHistory(sharesOf(worker.assigned.restoredResults));
  }

  /** @returns the first input offset that may lack results; `undefined` if the log was lost */
  async start(): Promise<number | undefined> {
    const { losses = 0, isUnfinished = false } = this.#worker.assigned;
    const wasInterrupted = losses > 0 || isUnfinished;
    // The former owner may have known of more partitions than this process.
    if (!(await this.#findTarget(wasInterrupted ? 'current' : 1))) return undefined;
    if ((this.#target.logs.length === 1 || wasInterrupted) && !(await this.#survey())) return undefined;
    return this.#history.doneOffset;
  }

  /** After a refusal, other partitions may have their results. Later steps leave those out. */
  async write(step: Step): Promise<StepOutcome> {
    const refusal = this.#refusalOf(step);
    if (refusal !== undefined) return refusal;
    const routes = this.#routesOf(step.results);
    if (!(await this.#takeOver(partitionsOf(routes)))) return 'unfinished';
    const history = this.#history;
    const isBehind = !this.#isSurveyed && history.reaches(Number(this.#worker.assigned.cursor));
    if (isBehind && !(await this.#survey())) return 'unfinished';
    const omitted = history.correctCount(step.nextOffset, step.results);
    const changed = history.compare(step, routes);
    if (changed !== undefined) {
      this.#with.fail(this.#keysChanged(changed));
      return 'unfinished';
    }
    this.warnOfMissing();
    const outcome = await this.#append(step, routes, omitted);
    if (typeof outcome === 'string' || omitted.length === 0) return outcome;
    // A part of this step would not have the results of the earlier ones.
    this.#with.fail(outcome);
    return 'unfinished';
  }

  /**
   * Writes the results that the output lacks, and follows its growth.
   *
   * @param omitted results of earlier steps, which go first
   */
  async #append(step: Step, routes: readonly Route[], omitted: readonly Result[]): Promise<StepOutcome> {
    const history = this.#history;
    const unwritten = [...this.#routesOf(omitted), ...routes].filter((route) => !history.has(route));
    const batches = batchesOf(unwritten);
    if (!(await this.#takeOver([...batches.keys()])) || !(await this.#deleteStrays(unwritten))) return 'unfinished';
    const { firstOffset, nextOffset } = step;
    const { logs, hash, earlierCounts } = this.#target;
    const count = logs.length;
    const shared = hash && { firstOffset, partitions: partitionsOf(routes).length, checksum: checksumOf(routes) };
    const writes = [...batches].map(([at, records]) => {
      const grown = earlierCounts && { count, otherEnds: history.written.otherEndsOf(at, firstOffset) };
      return this.#outputs.get(at)!.write(records, nextOffset, shared && { ...shared, ...grown });
    });
    const outcomes = await Promise.all(writes);
    if (outcomes.includes('lost')) return 'unfinished';
    const refusal = outcomes.find((outcome) => typeof outcome !== 'string');
    if (refusal === undefined && !outcomes.includes('key moved')) return 'written';
    for (const [at, partition] of [...batches.keys()].entries()) {
      if (outcomes[at] === 'written') history.written.add({ partition, count, nextOffset });
    }
    if (refusal !== undefined) return refusal;
    if (!(await this.#findTarget(count + 1))) return 'unfinished';
    return await this.#append(step, this.#routesOf(step.results), omitted);
  }

  /** The input has no records in this range. */
  missed(gap: InputRange): void {
    // The gaps of a replay are the letters of other groups.
    if (this.#worker.assigned.replay === undefined) this.#history.missed(gap);
  }

  /** Whether this gap, which may be empty, or an earlier one still needs {@link warnOfMissing}. */
  owesWarning(gap: InputRange): boolean {
    return this.#history.hasMissing(gap);
  }

  /** Call this before a result or the cursor passes them: the next owner would not notice them. */
  warnOfMissing(): void {
    const missing = this.#history.takeMissing();
    if (missing.length === 0) return;
    const offsets = missing.map(({ firstOffset: first, nextOffset: next }) =>
      next === first + 1 ? `offset ${first}` : `offsets ${first} to ${next - 1}`,
    );
    const message = `${this.#init.to} may have only some of the results for ${offsets.join(', ')} of ${this.#worker.assigned.log}: their run was interrupted, and compaction or retention has removed the input. Check these results, and let the input keep its records for longer than the group is down`;
    this.#with.warn(new CommitlogError('OFFSET_OUT_OF_RANGE', message, { offset: missing[0]!.firstOffset }));
  }

  /** A record has become a dead letter. */
  gaveUp(inputOffset: number): void {
    this.warnOfMissing();
    const offset = this.#worker.originOf(inputOffset);
    if (this.#history.mayHave(inputOffset)) this.#warnOfLetter(offset);
    else if (!this.#isSurveyed && this.#letters.size < lettersMax) this.#letters.set(inputOffset, offset);
  }

  /** A record has become a dead letter, because the output has refused some of these results. */
  refused(results: readonly Result[]): void {
    this.warnOfMissing();
    const written = results.find((result) => !hasInvalidKey(result.record) && this.#history.has(result));
    if (written !== undefined) this.#warnOfLetter(this.#worker.originOf(written.offset));
  }

  #warnOfLetter(offset: number): void {
    const message = `offset ${offset} of ${this.#worker.assigned.log} became a dead letter, but an interrupted run may have written results for it to ${this.#init.to}: look for them before you replay it`;
    this.#with.warn(new CommitlogError('HANDLER_FAILED', message, { offset }));
  }

  /** Where the known results of former owners end; 0 after a seek. */
  get formerEndOffset(): number {
    return this.#history.written.endOffset;
  }

  /** From now on, results are written even if the output has them. */
  forgetHistory(): void {
    this.#history = new StepHistory([]);
    this.#setTarget(this.#target);
    this.#hasSought = true;
  }

  close(): void {
    for (const output of this.#outputs.values()) output.close();
  }

  async #findTarget(wanted: WantedCount): Promise<boolean> {
    const find = (): Promise<OutputLogs> => this.#with.finder.find(wanted);
    const target = await callOutput({ log: this.#init.to, kind: 'open' }, this.#worker, this.#with, find);
    if (target === undefined) return false;
    this.#setTarget(target);
    return true;
  }

  #setTarget(target: OutputLogs): void {
    const { logs, hash, earlierCounts = [] } = target;
    const { written } = this.#history;
    this.#target = target;
    if (hash === undefined) return;
    written.partitioning = partitioningOf([...earlierCounts, logs.length], hash);
    written.keylessPartition = keylessPartitionOf(this.#worker.assigned.log, written.partitioning);
  }

  /**
   * Finds the results that must not reach the partitions: one that its partition would refuse while
   * another takes a result of the same record, and one that lacks a valid key. With a corrected
   * key, that one would look written if its new partition had the results of later records.
   */
  #refusalOf({ results }: Step): CommitlogError | undefined {
    const { hash, rules = {} } = this.#target;
    if (hash === undefined) return undefined;
    for (const [at, { offset, record }] of results.entries()) {
      if (hasInvalidKey(record)) {
        const message = `expected text or bytes as the key, which selects a partition of ${this.#init.to}, got ${inspect(record.key)}. Convert the key, or leave it out`;
        return new CommitlogError('INVALID_ARGUMENT', message);
      }
      const isAlone = results[at - 1]?.offset !== offset && results[at + 1]?.offset !== offset;
      const lacksKey = rules.needsKey && record.key === undefined;
      const refusal = isAlone && !lacksKey ? undefined : expectedRefusalOf(record, this.#init.to, rules);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  #routesOf(results: readonly Result[]): readonly Route[] {
    return this.#history.written.routesOf(results, this.#target.logs.length);
  }

  /**
   * Appends tombstones to the partitions to which another partitioner has written their keys. That
   * comes before the step, so the next owner repeats it after a crash. It uses the producers of the
   * results, so a former owner cannot delete a newer value.
   */
  async #deleteStrays(routes: readonly Route[]): Promise<boolean> {
    const { findStray } = this.#target;
    const deletions = findStray === undefined ? [] : routes.filter(({ record }) => isDeletion(record));
    if (deletions.length === 0) return true;
    const straysOf = async ({ record, partition: home }: Route) =>
      (await findStray!(record.key!, home)).map((partition) => ({ record: localCopyOf(record), partition }));
    const findAll = () => Promise.all(deletions.map(straysOf));
    const found = await callOutput({ log: this.#init.to, kind: 'open' }, this.#worker, this.#with, findAll);
    if (found === undefined) return false;
    // Without the copies, an older value of such a key would count until the step is written.
    const spread = deletions.filter((_, at) => found[at]!.length > 0);
    return (await this.#writeAside(batchesOf(spread))) && (await this.#writeAside(batchesOf(found.flat())));
  }

  async #writeAside(batches: ReadonlyMap<number, readonly RecordInput[]>): Promise<boolean> {
    if (!(await this.#takeOver([...batches.keys()]))) return false;
    const tombstones = [...batches].map(([at, records]) => this.#outputs.get(at)!.writeAside(records));
    return (await Promise.all(tombstones)).every((outcome) => outcome === 'written');
  }

  /** Takes over all partitions, which ends the last step of the former owner. */
  async #survey(): Promise<boolean> {
    const { logs } = this.#target;
    const others = [...logs.keys()].filter((partition) => !this.#outputs.has(partition));
    while (others.length > 0) {
      if (!(await this.#takeOver(others.splice(0, surveyedMax)))) return false;
      if (others.length > 0 && this.#worker.isEnding) return false;
    }
    this.#isSurveyed = true;
    this.#history.conclude();
    for (const [inputOffset, offset] of this.#letters)
      if (this.#history.mayHave(inputOffset)) this.#warnOfLetter(offset);
    this.#letters.clear();
    return true;
  }

  async #takeOver(partitions: readonly number[]): Promise<boolean> {
    const takeOver = async (partition: number): Promise<boolean> => {
      const init = { group: this.#init.group, ...this.#target.logs[partition]! };
      const output = new GroupOutput(init, this.#worker, this.#with);
      const found = await output.start();
      if (found === undefined) {
        output.close();
        return false;
      }
      this.#outputs.set(partition, output);
      if (found.last !== undefined && !this.#hasSought) this.#history.add(partition, found.last);
      return true;
    };
    const missing = partitions.filter((partition) => !this.#outputs.has(partition));
    return (await Promise.all(missing.map(takeOver))).every(Boolean);
  }

  #keysChanged({ firstOffset, nextOffset }: InputRange): CommitlogError {
    const { group, to } = this.#init;
    const { log, replay } = this.#worker.assigned;
    const [input, owner] = replay ? [`the dead letters of ${log}`, replayGroupOf(group)] : [log, group];
    const message = `the handler returned other keys for the offsets ${firstOffset} to ${nextOffset - 1} of ${input} than in an interrupted run, so ${to} may lack some of their results or have them twice. Compute keys from the record alone. Then reset the group ${owner} to offset ${firstOffset} to write these results again, or to ${nextOffset} to skip them`;
    return new CommitlogError('HANDLER_FAILED', message, { offset: firstOffset });
  }
}

function partitionsOf(routes: readonly Route[]): readonly number[] {
  return [...new Set(routes.map(({ partition }) => partition))];
}

function batchesOf(routes: readonly Pick<Route, 'record' | 'partition'>[]): Map<number, RecordInput[]> {
  const batches = new Map<number, RecordInput[]>();
  for (const { record, partition } of routes) {
    if (!batches.has(partition)) batches.set(partition, []);
    batches.get(partition)!.push(record);
  }
  return batches;
}

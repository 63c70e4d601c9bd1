import type { LaneKind } from '@commitlog/api/client';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { type GroupComponents, GroupConsumer } from '../src/group/group-consumer.js';
import type { LaneSettings } from '../src/group/lanes/lanes.js';
import { GroupSyncs } from '../src/group/membership/syncs.js';
import { ReadTurns } from '../src/group/reading/read-turns.js';
import { type CheckedSettings, checkedSettings } from '../src/group/settings.js';
import { text } from '../src/public/codec.js';
import type { HandlerContext } from '../src/public/handler.js';
import type { LogRecord } from '../src/public/record.js';
import { giveUp, retryLater } from '../src/public/verdicts.js';
import { ClientWorld, type ClientWorldComponents } from './client-world.js';
import type { History } from './history.js';
import { isOrdered, promisedOrderOf } from './lanes/promised-order.js';
import type { RunningJob } from './lanes/running-jobs.js';
import { behaviourOf, leastMsOf, type Outcome, outcomeOf } from './lanes/workload.js';
import { type LogModel, letterTerm, placeOf } from './log-model.js';
import { outputName, resultsOf } from './output.js';
import type { Plan } from './plan.js';
import { SimulatedProcess } from './process.js';

export const groupName = 'workers';
/** The logs that the group reads. */
export const inputPrefix = 'in/';
/** The partitioned log among them. */
export const growingInput = `${inputPrefix}keyed`;

/** Maximum time of a slow handler, which is longer than a lease, in ms. */
const slowMs = 6000;
/** Time limit of handlers and of `close`, in ms. Only a handler that hangs reaches it. */
const limitMs = 8000;

/** A process of an application, with one or several members of the group. */
export class Application {
  readonly process: SimulatedProcess;
  /** The logs in which a handler hangs that the consumer has reported. */
  readonly reported: Set<string> = new Set();
  readonly lanes: LaneSettings | undefined;
  readonly #order: LaneKind;
  readonly #world: World<Plan>;
  readonly #history: History;
  readonly #sometimes: Sometimes;
  readonly #consumers: readonly GroupConsumer<string>[];
  #running = 0;

  constructor(name: string, components: ClientWorldComponents) {
    const { world, history, sometimes } = components;
    this.#world = world;
    this.#history = history;
    this.#sometimes = sometimes;
    this.process = new SimulatedProcess(name, world);
    const client = new ClientWorld(this.process, components);
    this.process.isForwarded = world.random.chance(0.35);
    const shared: GroupComponents = {
      onBegun: (member, { logId }, sought) => history.lanesOf(logId)?.begun(member, this.#order, sought),
      world: client,
      syncs: new GroupSyncs(client),
      turns: new ReadTurns(client.clock, 64),
    };
    const { random, plan, isHealed } = world;
    const differs = (): boolean => plan.otherFormatRate > 0 && !isHealed && random.chance(plan.otherFormatRate);
    this.process.namesNoFormat = differs();
    const concurrency = differs() ? random.pick([1, 5, 'key', { by: 'record' }] as const) : plan.concurrency;
    this.#order = promisedOrderOf(concurrency);
    const settings = Array.from({ length: plan.membersPerProcess }, () => this.#settingsOf(concurrency));
    this.lanes = settings[0]!.lanes;
    this.#consumers = settings.map((each) => new GroupConsumer(each, shared));
    for (const consumer of this.#consumers) this.#run(consumer);
  }

  get members(): readonly string[] {
    return this.#consumers.map(({ memberId }) => memberId);
  }

  /** Stops it cleanly. Resolves when all cursors are saved. */
  async close(): Promise<void> {
    this.#world.trace('close', { process: this.process.name });
    await Promise.all(this.#consumers.map((consumer) => consumer.close()));
    this.process.kill();
  }

  /** Lets the member that has a log continue at another offset. */
  seek({ id, name }: LogModel, offset: number): void {
    if (this.process.isDead || this.process.isPaused) return;
    for (const consumer of this.#consumers.filter(({ logs }) => logs.some(({ log }) => log === name))) {
      this.#history.sought(consumer.memberId, id, offset);
      consumer.seek(name, offset);
    }
  }

  #settingsOf(concurrency: Plan['concurrency']): CheckedSettings<string> {
    const { limits, maxAttempts, retryMs, hasHandlerTimeout, hangOffset } = this.#world.plan;
    const { hasDefaultAttempts, startIntervalMs } = this.#world.plan;
    const hasRate = startIntervalMs > 0 && typeof concurrency === 'object' && concurrency.by === 'key';
    return checkedSettings(
      {
        group: groupName,
        logs: [`${inputPrefix}*`, growingInput],
        concurrency: hasRate ? { ...concurrency, rate: `${1000 / startIntervalMs}/s` } : concurrency,
        ...(!hasDefaultAttempts && { maxAttempts }),
        retry: { first: `${retryMs.first}ms`, max: `${retryMs.max}ms` },
        closeTimeout: `${limitMs}ms`,
        ...limits,
        ...(hasHandlerTimeout ? { handlerTimeout: `${limitMs}ms` } : { slowHandler: `${limitMs}ms` }),
        on: {
          skipped: () => this.#sometimes.reached('records were skipped'),
          error: ({ message, offset }) => {
            const log = / of (\S+) has been running/.exec(message)?.[1];
            if (log !== undefined && offset === hangOffset) this.reported.add(log);
            this.#noteDoubts(message);
          },
        },
      },
      text(),
    );
  }

  #run(consumer: GroupConsumer<string>): void {
    const handle = (record: LogRecord<string>, context: HandlerContext): Promise<void> =>
      record.term === letterTerm
        ? this.#handleLetter(consumer.memberId, record, context)
        : this.#handle(consumer.memberId, record, context);
    const running =
      this.#world.plan.use === 'run'
        ? consumer.run(handle)
        : consumer.transform({ to: outputName, codec: text() }, async (record, context) => {
            await handle(record, context);
            return resultsOf(record.value, this.#world.plan);
          });
    running.catch((error: unknown) =>
      this.#world.violated('consumers continue', `${this.process.name}: ${String((error as Error).stack)}`),
    );
  }

  async #handle(member: string, record: LogRecord<string>, context: HandlerContext): Promise<void> {
    // A killed process still runs the promises of its last moment.
    if (this.process.isDead) return await never();
    const { random, plan, isHealed } = this.#world;
    const { key, value } = record;
    const { logId, offset } = placeOf(value);
    this.#history.started(member, logId, offset);
    const endInLane = this.#startInLane({ member, key: key?.toString(), record: value, context });
    this.#history.blame.started(value, this.members, this.#running);
    if (isOrdered(this.#order, key?.toString())) this.#history.blame.ordered.add(value);
    this.#running += 1;
    const ended = (): void => {
      this.#running -= 1;
      this.#history.ended(member, logId);
    };
    if (offset === plan.hangOffset && context.log === `${inputPrefix}0`) return await this.#hang(value, context, ended);
    if (!isHealed && random.chance(0.003)) {
      this.#sometimes.reached('a handler blocked its process');
      this.process.pause(random.pick([2000, 5000, 5000, 17_000]));
    }
    const isSlow = !isHealed && random.chance(0.005);
    // With a fraction of a ms, no answer aborts the signal just as the handler returns.
    const fractionMs = endInLane === undefined ? 0 : random.below(2 ** 20) / 2 ** 20;
    await this.process.work(isSlow ? slowMs : plan.handlerMsMax, leastMsOf(behaviourOf(record)) + fractionMs);
    let outcome = outcomeOf(behaviourOf(record), context.attempt, this.#world);
    if (outcome === 'crashed' || (offset === plan.crashOffset && context.log === `${inputPrefix}${plan.logs - 1}`)) {
      this.#sometimes.reached('a handler ended its process');
      this.process.kill();
      return await never();
    }
    ended();
    const isPoison = plan.poisonEvery > 0 && offset % plan.poisonEvery === 1;
    if (isPoison || (!isHealed && random.chance(plan.failureRate))) outcome = 'failed';
    this.#world.trace('ended', { record: value, key: `${key}`, outcome });
    endInLane?.(outcome);
    if (typeof outcome === 'object') throw retryLater(outcome);
    if (outcome === 'given up') {
      this.#history.blame.gaveUp(value);
      throw giveUp('no attempt can succeed');
    }
    if (outcome === 'failed') {
      this.#sometimes.reached('a handler failed');
      this.#history.blame.failed(value);
      throw new Error('this attempt has failed');
    }
    this.#history.succeeded(logId, offset);
  }

  /** The further checks with `concurrency`. @returns the function for the handler's outcome */
  #startInLane(job: Omit<RunningJob, 'by'>): ((outcome: Outcome) => void) | undefined {
    const { member, record, context } = job;
    const { logId, offset } = placeOf(record);
    const ended = this.#history.lanesOf(logId)?.started(member, offset, context.attempt);
    if (ended === undefined) return undefined;
    this.#history.blame.attempted(record, context.attempt);
    const endJob = this.#startJob(job);
    return (outcome) => {
      endJob();
      if (!context.signal.aborted) ended(outcome);
    };
  }

  #startJob(job: Omit<RunningJob, 'by'>): () => void {
    return this.#history.jobs.start({ ...job, by: this.#order }, this.lanes);
  }

  /** The cause of the failure is gone, at the latest when the faults end. */
  async #handleLetter(
    member: string,
    { key, value: record }: LogRecord<string>,
    context: HandlerContext,
  ): Promise<void> {
    if (this.process.isDead) return await never();
    const { random, plan, isHealed } = this.#world;
    this.#world.trace('replayed', { process: this.process.name, record });
    this.#history.requireUnpaused(record);
    this.#history.blame.started(record, this.members, this.#running);
    this.#running += 1;
    const job = { member, key: key?.toString(), record: `the letter of ${record}`, context };
    const endJob = this.lanes && this.#startJob(job);
    await this.process.work(!isHealed && this.lanes && random.chance(0.3) ? slowMs / 2 : plan.handlerMsMax);
    endJob?.();
    this.#running -= 1;
    if (!isHealed && random.chance(0.6)) throw new Error('this replay has failed');
    this.#history.letters.replayed(record);
  }

  /** Notes the records whose results an error calls into question. */
  #noteDoubts(message: string): void {
    if (message.includes('may stay pending')) this.#history.letters.mayStayPending = true;
    const [, letter, source] = /^offset (\d+) of (\S+) became a dead letter/.exec(message) ?? [];
    if (letter !== undefined) this.#history.mayRepeatResults.add(`${source}#${letter}`);
    const [, ranges = '', log] = /only some of the results for (.+?) of (\S+):/.exec(message) ?? [];
    for (const [, first, last = first] of ranges.matchAll(/(\d+)(?: to (\d+))?/g)) {
      for (let at = Number(first); at <= Number(last); at += 1) this.#history.mayLackResults.add(`${log}#${at}`);
    }
  }

  /** @param onAborted from then on, the handler does not count as running */
  #hang(record: string, { signal }: HandlerContext, onAborted: () => void): Promise<never> {
    signal.addEventListener('abort', () => {
      onAborted();
      if ((signal.reason as { code?: string }).code !== 'DEADLINE_EXCEEDED') return;
      this.#sometimes.reached('a handler timed out');
      this.#history.blame.failed(record);
    });
    return never();
  }
}

function never(): Promise<never> {
  return new Promise(() => {});
}

import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { GroupConsumer } from '../src/group/group-consumer.js';
import { ReadTurns } from '../src/group/read-turns.js';
import { checkedSettings } from '../src/group/settings.js';
import { GroupSyncs } from '../src/group/syncs.js';
import { text } from '../src/public/codec.js';
import type { HandlerContext } from '../src/public/handler.js';
import { ClientWorld, type ClientWorldComponents } from './client-world.js';
import type { History } from './history.js';
import { letterTerm, placeOf } from './log-model.js';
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
    const shared = { world: client, syncs: new GroupSyncs(client), turns: new ReadTurns(client.clock) };
    const settings = checkedSettings(
      {
        ...{ group: groupName, logs: [`${inputPrefix}*`, growingInput], concurrency: world.plan.concurrency },
        ...{ maxAttempts: world.plan.maxAttempts, retryMs: { first: 20, max: 200 }, closeTimeoutMs: limitMs },
        ...(world.plan.hasHandlerTimeout ? { handlerTimeoutMs: limitMs } : { slowHandlerMs: limitMs }),
        on: {
          skipped: () => sometimes.reached('records were skipped'),
          error: ({ message, offset }) => {
            const log = / of (\S+) has been running/.exec(message)?.[1];
            if (log !== undefined && offset === world.plan.hangOffset) this.reported.add(log);
            this.#noteDoubts(message);
          },
        },
      },
      text(),
    );
    this.#consumers = Array.from({ length: world.plan.membersPerProcess }, () => new GroupConsumer(settings, shared));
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

  #run(consumer: GroupConsumer<string>): void {
    const handle = (
      { value, term }: { readonly value: string; readonly term: number },
      context: HandlerContext,
    ): Promise<void> =>
      term === letterTerm ? this.#handleLetter(value) : this.#handle(consumer.memberId, value, context);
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

  async #handle(member: string, value: string, context: HandlerContext): Promise<void> {
    // A killed process still runs the promises of its last moment.
    if (this.process.isDead) return await never();
    const { random, plan, isHealed } = this.#world;
    const { logId, offset } = placeOf(value);
    this.#history.started(member, logId, offset);
    this.#history.blame.started(value, this.members, this.#running);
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
    await this.process.work(isSlow ? slowMs : plan.handlerMsMax);
    if (offset === plan.crashOffset && context.log === `${inputPrefix}${plan.logs - 1}`) {
      this.#sometimes.reached('a handler ended its process');
      this.process.kill();
      return await never();
    }
    ended();
    const isPoison = plan.poisonEvery > 0 && offset % plan.poisonEvery === 1;
    if (isPoison || (!isHealed && random.chance(plan.failureRate))) {
      this.#sometimes.reached('a handler failed');
      this.#history.blame.failed(value);
      throw new Error('this attempt has failed');
    }
    this.#history.succeeded(logId, offset);
  }

  /** The cause of the failure is gone, at the latest when the faults end. */
  async #handleLetter(record: string): Promise<void> {
    if (this.process.isDead) return await never();
    const { random, plan, isHealed } = this.#world;
    this.#world.trace('replayed', { process: this.process.name, record });
    this.#history.blame.started(record, this.members, this.#running);
    this.#running += 1;
    await this.process.work(plan.handlerMsMax);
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

import type { groupsV1 } from '@commitlog/api/client';
import { type RecordInput, type RecordView, resultSourceOf } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import type { SeededRandom, Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { CommitlogError } from '../src/errors.js';
import { afterUnblocked } from '../src/group/membership/sync-stream.js';
import type { BatchSource, GroupProducer, GroupWorld, OutputLogs } from '../src/group/world.js';
import type { StoredBatch } from '../src/read/stream.js';
import type { Coordinators } from './coordinators.js';
import type { GrowingLog } from './growing-log.js';
import type { History } from './history.js';
import type { Logs } from './logs.js';
import type { Plan } from './plan.js';
import type { SimulatedProcess } from './process.js';

export interface ClientWorldComponents {
  readonly world: World<Plan>;
  readonly history: History;
  readonly sometimes: Sometimes;
  readonly coordinators: Coordinators;
  readonly logs: Logs;
  /** Absent if the output is a plain log. */
  readonly output?: GrowingLog | undefined;
}

/** Maximum delay of a message that the network holds back, in ms. */
const lateMsMax = 6000;
/** Time after which a batch without an answer is given up, in ms. */
const appendMsMax = 1000;
/** The same for a call that concerns dead letters. */
const letterMsMax = 2000;

/** The cluster as one process of an application sees it. */
export class ClientWorld implements GroupWorld {
  readonly host: string;
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly #process: SimulatedProcess;
  readonly #with: ClientWorldComponents;

  constructor(process: SimulatedProcess, components: ClientWorldComponents) {
    this.host = process.name;
    this.clock = process.clock;
    this.random = components.world.random.fork(process.name);
    this.#process = process;
    this.#with = components;
  }

  async sync(request: groupsV1.SyncRequest, timeoutMs: number): Promise<groupsV1.SyncResponse> {
    const { world, history, coordinators } = this.#with;
    const sentMs = world.nowMs;
    for (const member of request.members) {
      if (this.#process.namesNoFormat) member.progressFormat = undefined;
      history.sent(member);
    }
    const connection = this.#process.isForwarded ? undefined : this.#process.connection;
    const hasProgress = request.members.some(({ held }) => held.some(({ progress }) => progress !== undefined));
    if (hasProgress && world.plan.hasSeeks && !world.isHealed && world.random.chance(0.5)) {
      // A second copy, which may arrive after a seek. No caller waits for its answer.
      world.clock.after(
        world.random.below(lateMsMax / 2),
        () => void coordinators.sync(request, connection).catch(() => {}),
      );
    }
    const response = await this.#call(timeoutMs, () => coordinators.sync(request, connection)).catch((error) => {
      this.#process.reconnect();
      throw error;
    });
    for (const [at, { error, leaseMs, logs, missingPartition }] of response.members.entries()) {
      const { memberId, held } = request.members[at]!;
      if (missingPartition !== undefined && !this.#with.logs.deleted.has(missingPartition))
        world.violated('only a deleted partition is missing', missingPartition);
      // A member that has expired does not get a later epoch back that it never heard of.
      const present = held.filter(({ logId, epoch }) =>
        history.sharesOf(logId).every((share) => share.owner !== memberId || share.epoch <= epoch),
      );
      if (error === undefined) history.leased(memberId, sentMs, leaseMs, [...present, ...logs]);
      for (const assigned of logs) history.lanesOf(assigned.logId)?.assigned(memberId, assigned);
    }
    return response;
  }

  onNotice(listener: () => void): void {
    if (this.random.chance(0.7)) this.#process.onNotice = listener;
  }

  async appendDeadLetters(request: groupsV1.AppendDeadLettersRequest): Promise<groupsV1.AppendDeadLettersResponse> {
    const { world, coordinators, sometimes } = this.#with;
    if (!world.isHealed && world.random.chance(world.plan.letterKillRate)) {
      sometimes.reached('a process was killed around a letter');
      this.clock.after(world.random.below(world.random.pick([100, 1000])), () => this.#process.kill());
    }
    const append = (): Promise<groupsV1.AppendDeadLettersResponse> =>
      coordinators.letters(this.host, (letters, from) => letters.append(request, from));
    // A second copy, which may arrive after the cursor has passed. No caller waits for its answer.
    if (world.plan.lossRate > 0 && world.random.chance(0.3))
      world.clock.after(world.random.below(lateMsMax), () => void append().catch(() => {}));
    return await this.#call(letterMsMax, append);
  }

  async findDeadLetters(request: groupsV1.FindDeadLettersRequest): Promise<groupsV1.FindDeadLettersResponse> {
    const { coordinators, sometimes } = this.#with;
    const found = await this.#call(letterMsMax, () =>
      coordinators.letters(this.host, (letters, from) => letters.find(request, from)),
    );
    if (found.records.length > 0) sometimes.reached('an owner found the letter of another');
    return found;
  }

  readDeadLetters(request: groupsV1.ReadDeadLettersRequest): Promise<groupsV1.ReadDeadLettersResponse> {
    return this.#call(letterMsMax, () =>
      this.#with.coordinators.letters(this.host, (letters, from) => letters.read(request, from)),
    );
  }

  async append(log: string, record: RecordInput): Promise<void> {
    await this.#call(appendMsMax, async () => this.#with.logs.get(log).append([record]));
  }

  async findOutput(log: string): Promise<OutputLogs> {
    return await this.#call(appendMsMax, async () => {
      const { output } = this.#with;
      if (output === undefined) return { logs: [{ log }] };
      return { ...output.lookUp(), logs: output.partitions.map(({ name }) => ({ log: name })) };
    });
  }

  async get(log: string, offset: number): Promise<RecordView> {
    return await this.#call(appendMsMax, async () => this.#with.logs.get(log).records[offset]!);
  }

  read(log: string, { logId, offset, signal }: Parameters<GroupWorld['read']>[1]): BatchSource {
    let endOffset: number | undefined;
    const onEnd = (end: number): void => {
      endOffset = end;
    };
    return {
      get endOffset() {
        return endOffset;
      },
      [Symbol.asyncIterator]: () => this.#batches(log, { logId, offset, signal, onEnd }),
    };
  }

  async openProducer(
    log: string,
    { group, inputId }: { readonly group: string; readonly inputId: string },
  ): Promise<GroupProducer> {
    const name = `${group}/${inputId}`;
    const producer = await this.#call(appendMsMax, async () => this.#with.logs.get(log).openProducer(name));
    return {
      // The output log is never replaced.
      id: 1,
      lastOffset: producer.lastOffset,
      append: (records) =>
        this.#call(appendMsMax, async () => {
          const found = this.#with.logs.get(log);
          const refusal = this.#with.output?.refusalOf(found, records);
          if (refusal?.code === 'LOG_NOT_FOUND') this.#mayDie('a fence refused results');
          if (refusal !== undefined) throw refusal;
          const { step } = resultSourceOf(records.at(-1)!.headers!)!;
          if (step?.count !== undefined && producer.lastOffset === undefined)
            this.#mayDie('a new partition got results');
          if (step?.otherEnds?.length) this.#mayDie('a header kept the results of an earlier count');
          return found.appendAs(name, producer, records);
        }),
      close: () => {},
    };
  }

  /** Notes a rare state, and sometimes kills the process in it. */
  #mayDie(state: string): void {
    const { world, sometimes } = this.#with;
    sometimes.reached(state);
    if (world.isHealed || world.random.chance(0.7)) return;
    this.clock.after(world.random.below(8 * world.plan.networkMsMax), () => this.#process.kill());
  }

  async *#batches(
    log: string,
    from: Parameters<GroupWorld['read']>[1] & { readonly onEnd: (end: number) => void },
  ): AsyncGenerator<StoredBatch, void, undefined> {
    const { world, logs } = this.#with;
    const ended = aborted(from.signal);
    let { offset } = from;
    const found = logs.get(log);
    if (found.id !== from.logId) throw new CommitlogError('LOG_NOT_FOUND', `"${log}" is another log now`);
    while (!from.signal.aborted) {
      await this.#process.hear(world.wait(world.plan.networkMsMax));
      for (const batch of found.batchesFrom(offset)) {
        if (from.signal.aborted) return;
        from.onEnd(found.end);
        yield batch;
        offset = batch.nextOffset;
      }
      // A node also reports the end when it has no batch to send.
      from.onEnd(found.end);
      if (found.end === offset) await this.#process.hear(Promise.race([found.changed(), ended]));
    }
  }

  /**
   * Sends a request to the cluster. It may be lost or late, or arrive twice, and its answer may be
   * lost. The caller waits for `timeoutMs`.
   */
  #call<T>(timeoutMs: number, act: () => Promise<T>): Promise<T> {
    const { world, sometimes } = this.#with;
    const { random, plan, isHealed } = world;
    const goesWrong = (): boolean => !isHealed && random.chance(plan.lossRate);
    const arrive = async (): Promise<T> => {
      await world.wait(plan.networkMsMax);
      return await act();
    };
    return new Promise((resolve, reject) => {
      const timer = afterUnblocked(this.clock, timeoutMs, () =>
        reject(unavailable('the cluster has not answered in time')),
      );
      if (goesWrong()) {
        const delayMs = random.below(lateMsMax);
        if (random.chance(0.5)) return;
        sometimes.reached('a request arrived late');
        world.clock.after(delayMs, () => void act().catch(() => {}));
        return;
      }
      const isAnswerLost = goesWrong();
      const settle = (tell: () => void): void => {
        timer.cancel();
        tell();
      };
      void this.#process.hear(arrive()).then(
        (value) => {
          if (!isAnswerLost) settle(() => resolve(value));
        },
        (error: Error) => {
          if (!isAnswerLost) settle(() => reject(error));
        },
      );
    });
  }
}

function unavailable(message: string): CommitlogError {
  return new CommitlogError('UNAVAILABLE', message, { retryable: true });
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

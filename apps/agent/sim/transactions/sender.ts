import { ApiError, groupsV1 } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Fleet } from '../fleet.js';
import type { SentTransaction } from './history.js';

export interface SenderComponents {
  readonly world: World;
  readonly fleet: Fleet;
  readonly sometimes: Sometimes;
}

export const senderStates = {
  aborted: 'a client was told that its transaction was aborted',
  abandoned: 'a client left a transaction without an outcome',
  repeated: 'a repeated transaction got its earlier results',
} as const;

const settings = { timeoutMs: 3000 };
/** Lets logs outgrow their carriers. */
const valueBytes = 200;

/** Sends transactions one by one as the SDK does, but some attempts arrive late or twice. */
export class Sender {
  readonly sent: SentTransaction[] = [];
  readonly #name: string;
  readonly #logs: readonly string[];
  readonly #with: SenderComponents;

  constructor(name: string, logs: readonly string[], components: SenderComponents) {
    this.#name = name;
    this.#logs = logs;
    this.#with = components;
  }

  /** Sends until the world is healed. After an abandoned transaction, it is a new process. */
  async run(): Promise<void> {
    const { world, fleet } = this.#with;
    while (!world.isHealed) {
      const { transactionalId } = await fleet.onAnyNode((channel) =>
        channel.client(groupsV1.GroupsDefinition).createTransactionalId({}, settings),
      );
      for (let number = 1n; !world.isHealed; number += 1n) {
        const name = `${this.#name} ${this.sent.length}`;
        const [omitted, value] = [world.random.pick(this.#logs), Buffer.from(name.padEnd(valueBytes))];
        const logs = this.#logs.filter((log) => log !== omitted);
        const appends = () => logs.map((log) => ({ log, batch: encodeBatch([{ value }]) }));
        const outcome = await this.#settle((attempt) => ({ transactionalId, number, attempt, appends: appends() }));
        this.sent.push({ name, logs, ...(outcome && { outcome }) });
        if (outcome === undefined) break;
        await world.wait(500);
      }
    }
  }

  async #settle(requestOf: (attempt: number) => groupsV1.AppendAtomicallyRequest): Promise<SentTransaction['outcome']> {
    const { world, sometimes } = this.#with;
    const sendLate = (attempt: number): void => void world.wait(1000).then(() => this.#send(requestOf(attempt)));
    let known: readonly number[] | undefined;
    for (let attempt = 1; ; attempt += 1) {
      if (world.random.chance(0.15)) sendLate(attempt);
      else {
        const answer = await this.#send(requestOf(attempt));
        if (answer === 'aborted') {
          sometimes.reached(senderStates.aborted);
          if (known !== undefined) world.violated('a client is told the true outcome', 'a commit was called aborted');
          return answer;
        }
        if (answer !== undefined && known !== undefined) sometimes.reached(senderStates.repeated);
        if (answer !== undefined && world.random.chance(0.1)) sendLate(attempt);
        // Otherwise the answer is lost.
        if (answer !== undefined && world.random.chance(0.85)) return { offsets: answer, acknowledgedMs: world.nowMs };
        known ??= answer;
      }
      if (world.random.chance(0.1)) {
        sometimes.reached(senderStates.abandoned);
        return undefined;
      }
      await world.wait(300);
    }
  }

  /** @returns the offsets; `undefined` if the outcome is unknown */
  async #send(request: groupsV1.AppendAtomicallyRequest): Promise<readonly number[] | 'aborted' | undefined> {
    const { world, fleet } = this.#with;
    const client = world.random.pick(fleet.nodes).channel.client(groupsV1.GroupsDefinition);
    // A client that gives up early leaves batches that are then aborted.
    const timeoutMs = world.random.chance(0.2) ? 1 + world.random.below(200) : settings.timeoutMs;
    try {
      const { appended } = await client.appendAtomically(request, { timeoutMs });
      return appended.map(({ baseOffset }) => Number(baseOffset));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return error.metadata.aborted === undefined ? undefined : 'aborted';
    }
  }
}

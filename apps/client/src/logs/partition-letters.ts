import { type PartitionLayout, sourceNameOf } from '@commitlog/api/client';
import { hasErrorCode, sleep } from '@commitlog/runtime';
import type { ClientScope, LogScope } from '../connection/scopes.js';
import type { LogDescription } from '../public/logs.js';
import { findLog } from './log-lookup.js';
import { LogsClient } from './logs-client.js';
import type { Following } from './partition-watch.js';

/** How a server refuses a name such as `orders.dead` in a call that needs logs. */
const refusalCodes = ['LOG_NOT_FOUND', 'PERMISSION_DENIED'] as const;
/** Interval at which a read with `follow` looks for new dead-letter logs. */
const listEveryMs = 1000;

/** The dead-letter log of one partition. */
interface LetterLog {
  readonly log: string;
  readonly id: string;
  readonly partition: number;
}

/** Whether a server refuses a call for one log in this way, if its name stands for several. */
export function mayNameLetters({ init }: LogScope, refusal: unknown): boolean {
  return sourceNameOf(init.log) !== undefined && hasErrorCode(refusal, ...refusalCodes);
}

/** @returns `undefined` unless the part before `.dead` is the name of a partitioned log */
export async function findLetters(client: ClientScope, lettersName: string): Promise<PartitionLetters | undefined> {
  const name = sourceNameOf(lettersName);
  if (name === undefined) return undefined;
  // The log with exactly this name comes first.
  for await (const source of new LogsClient(client).list({ prefix: name, partitioned: true })) {
    if (source.name !== name) break;
    const letters = new PartitionLetters(source, client);
    await letters.refresh();
    return letters;
  }
  return undefined;
}

/**
 * Replaces each name that stands for the dead letters of partitions with the names of those logs.
 *
 * @param refusal the error of a call with these names. It is thrown if they contain no such name
 */
export async function expandLetters(scope: ClientScope, names: readonly string[], refusal: unknown): Promise<string[]> {
  if (!hasErrorCode(refusal, ...refusalCodes)) throw refusal;
  const expand = async (name: string): Promise<readonly string[]> => {
    const logs = (await findLetters(scope, name))?.current.logs ?? [];
    return logs.length === 0 || (await findLog(scope, name)) !== undefined ? [name] : logs.map(({ log }) => log);
  };
  const expanded = (await Promise.all(names.map(expand))).flat();
  if (names.every((name) => expanded.includes(name))) throw refusal;
  return expanded;
}

/** Finds the dead-letter logs of a partitioned log, as a `PartitionWatch` finds partitions. */
export class PartitionLetters {
  readonly #source: LogDescription;
  readonly #client: ClientScope;
  /** In the order in which they were found. */
  readonly #logs: LetterLog[] = [];

  constructor(source: LogDescription, client: ClientScope) {
    this.#source = source;
    this.#client = client;
  }

  /** No log waits for another, so they look like partitions that have never grown. */
  get current(): PartitionLayout & { readonly logs: readonly LetterLog[] } {
    return { logs: this.#logs, partitioning: { count: this.#logs.length, hash: 'crc32' }, generationEnds: [] };
  }

  /** A read begins right after {@link findLetters}, so the list is current. */
  async tryRefresh(): Promise<boolean> {
    return true;
  }

  async refresh(): Promise<void> {
    const listed: LogDescription[] = [];
    for await (const log of new LogsClient(this.#client).list({ prefix: `${this.#source.name}/` })) listed.push(log);
    const places = new Map(listed.map(({ id, partition }) => [id, partition]));
    const known = new Set(this.#logs.map(({ id }) => id));
    for (const { name, id, deadLettersOf } of listed) {
      const place = deadLettersOf === undefined ? undefined : places.get(deadLettersOf);
      if (place?.id === this.#source.id && !known.has(id)) this.#logs.push({ log: name, id, partition: place.index });
    }
  }

  /** Lists the logs until the signal is aborted. */
  async follow({ signal, onChange }: Following): Promise<void> {
    for (;;) {
      // Without a letter so far, no read of a log keeps the process alive.
      await sleep(listEveryMs, this.#client.components.clock, signal);
      if (signal.aborted) return;
      await this.refresh();
      onChange();
    }
  }
}

import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Commitlog } from '@commitlog/client';
import { killProcess } from '../../cluster/child-process.js';
import { diesWithParent } from '../../cluster/isolation.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { shape, Topic } from './topic.js';

/** Limits the use of the disks: a producer waits while this many of its full topics are unread. */
const unreadMax = 4;

/**
 * A client in a process of its own, which fills one topic after another as fast as its library
 * lets it. Its last arguments are the values of a `TopicShape`. It prints these lines:
 *
 * | line | meaning |
 * |---|---|
 * | `next` | it reads a topic's name from standard input, and finishes at the input's end |
 * | `failed TOPIC NUMBER` | this record was not acknowledged |
 * | `full TOPIC` | all records of the topic have an outcome |
 * | `refused COUNT` | the last line: its errors, with those that its library has retried |
 */
export class ProducerProcess {
  readonly name: string;
  /** Those that it was given, by name. */
  readonly topics = new Map<string, Topic>();
  readonly #with: { readonly cluster: ProcessCluster; readonly sdk: Commitlog };
  readonly #child: ChildProcess;
  /** For each full topic: resolves when it was read and trimmed. */
  readonly #reads: Promise<void>[] = [];

  constructor(
    name: string,
    command: readonly string[],
    components: { readonly cluster: ProcessCluster; readonly sdk: Commitlog },
  ) {
    this.name = name;
    this.#with = components;
    const log = openSync(this.#logPath, 'a');
    const [program, ...args] = [...diesWithParent, ...command];
    const sizes = [shape.partitions, shape.records, shape.valueBytes].map(String);
    this.#child = spawn(program!, [...args, ...sizes], { stdio: ['pipe', 'pipe', log] });
    closeSync(log);
    // `run` reports that the process has ended.
    this.#child.stdin!.on('error', () => {});
  }

  /**
   * Gives the client new topics until a time, and reads each once it is full. Call this at once.
   *
   * @param untilMs by `performance.now()`
   * @returns the number of the client's errors
   * @throws Error if the client ends early
   */
  async run(untilMs: number): Promise<number> {
    const input = this.#child.stdin!;
    let upcoming = this.#create();
    for await (const line of createInterface({ input: this.#child.stdout! })) {
      const [word, first = '', second] = line.split(' ');
      if (word === 'failed') this.topics.get(first)!.noteFailed(Number(second));
      else if (word === 'full') this.#read(this.topics.get(first)!);
      else if (word === 'next') {
        const [topic] = await Promise.all([upcoming, this.#reads.at(-unreadMax)]);
        if (performance.now() >= untilMs && this.topics.size > 0) input.end();
        else {
          this.topics.set(topic.name, topic);
          input.write(`${topic.name}\n`);
          upcoming = this.#create();
        }
      } else if (word === 'refused' && this.#reads.length === this.topics.size) {
        await Promise.all(this.#reads);
        return Number(first);
      } else throw new Error(`${this.name} has printed an unexpected line: ${line}`);
    }
    throw new Error(`${this.name} has failed: see ${this.#logPath}`);
  }

  async kill(): Promise<void> {
    await killProcess(this.#child);
  }

  /** Ahead of time, so that the client need not wait. Only its first append activates the topic. */
  #create(): Promise<Topic> {
    const topic = new Topic(`${this.name}-${this.topics.size}`, this.#with);
    return awaitedLater(topic.create().then(() => topic));
  }

  #read(topic: Topic): void {
    topic.noteFull();
    const read = async (): Promise<void> => {
      await this.#reads.at(-1);
      await topic.read();
      await topic.trim();
    };
    this.#reads.push(awaitedLater(read()));
  }

  get #logPath(): string {
    return join(this.#with.cluster.dir, `${this.name}.log`);
  }
}

/** Avoids an unhandled rejection until `run` awaits the promise. */
function awaitedLater<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}

import { type Bucket, withRetries } from '@commitlog/bucket';
import {
  type BucketFault,
  type BucketRequest,
  SimulatedBucket,
  type SimulatedBucketSettings,
} from '@commitlog/bucket/simulated';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import type { BackupChange, ChangeOptions } from '../src/backup-place.js';
import type { BucketLimits } from '../src/bucket/backup-bucket.js';
import { BucketPlace } from '../src/bucket/bucket-place.js';

export interface CommandSettings extends SimulatedBucketSettings {
  readonly limits?: Partial<BucketLimits>;
  /** @param number of the request, from 0 */
  readonly faultOf?: (request: BucketRequest, number: number) => BucketFault | undefined;
  /** Each call of the bucket waits for this, outside of its deadline. */
  readonly before?: (number: number, request: BucketRequest) => Promise<void> | undefined;
}

export type ChangeSettings = CommandSettings & Partial<ChangeOptions>;

/** One process with its own connection to the bucket. */
export interface Command {
  readonly place: BucketPlace;
  readonly requests: readonly BucketRequest[];
}

/** A bucket in virtual time, and the commands that use it. */
export class BucketWorld {
  readonly clock = new SimulatedClock();
  objects: Map<string, Buffer> = new Map();
  /** The state of the cluster: see `model.ts`. */
  version = 0;
  /** Without them, the server ignores conditions, and all commands know that. */
  hasConditionalWrites = true;
  /** For all commands, unless one has its own. */
  limits: Partial<BucketLimits> = { objectBytes: 640 };
  readonly #random: SeededRandom;
  readonly #nextTurn: () => Promise<void>;

  constructor(seed: string | number, nextTurn: () => Promise<void>) {
    this.#random = new SeededRandom(seed);
    this.#nextTurn = nextTurn;
  }

  command({ limits, faultOf, before, ...settings }: CommandSettings = {}): Command {
    const components = { clock: this.clock, random: this.#random };
    const { hasConditionalWrites } = this;
    const store = new SimulatedBucket(
      { ignoresConditions: !hasConditionalWrites, ...settings, objects: this.objects },
      components,
    );
    const requests: BucketRequest[] = [];
    store.faultOf = (request) => {
      requests.push(request);
      return faultOf?.(request, requests.length - 1);
    };
    const retrying = faultOf === undefined ? store : withRetries(store, {}, components);
    const bucket = before === undefined ? retrying : delayed(retrying, before);
    const small = { ...this.limits, ...limits };
    return { place: new BucketPlace({ limits: small, hasConditionalWrites }, { ...components, bucket }), requests };
  }

  /** Runs a command that changes the backup. Unless `work` publishes, that run is unfinished. */
  async change(
    work: (change: BackupChange) => Promise<unknown>,
    { isOneLog = false, repairs = false, ...settings }: ChangeSettings = {},
  ): Promise<Command> {
    const command = this.command(settings);
    // Like `commitlog backup`, so that the numbers of requests are the same.
    await this.run(command.place.kind());
    await this.run(command.place.change(work, { isOneLog, repairs }));
    return command;
  }

  /** Runs timers until the promise is settled. */
  async run<T>(promise: Promise<T>): Promise<T> {
    const settled = Promise.allSettled([promise]);
    while (!(await Promise.race([settled, this.#nextTurn()]))) {
      if (!this.clock.runNext()) throw new Error('a command hangs without a timer');
    }
    return await promise;
  }

  /** Lets all commands proceed, and all late requests take effect. */
  async drain(): Promise<void> {
    do await this.#nextTurn();
    while (this.clock.runNext());
  }

  keysWith(text: string): string[] {
    return [...this.objects.keys()].filter((key) => key.includes(text));
  }
}

function delayed(bucket: Bucket, before: NonNullable<CommandSettings['before']>): Bucket {
  let calls = 0;
  const turn = async (method: BucketRequest['method'], key = ''): Promise<void> =>
    await before(calls++, { method, key });
  return {
    url: bucket.url,
    put: (...args) => turn('put', args[0]).then(() => bucket.put(...args)),
    get: (...args) => turn('get', args[0]).then(() => bucket.get(...args)),
    getRange: (...args) => turn('getRange', args[0]).then(() => bucket.getRange(...args)),
    list: (...args) => turn('list', args[0]?.prefix).then(() => bucket.list(...args)),
    delete: (...args) => turn('delete', args[0]).then(() => bucket.delete(...args)),
  };
}

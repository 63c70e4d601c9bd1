import { type Clock, type Files, isError, repeat, sleep, TaskLimit, type Timer } from '@commitlog/runtime';
import { AuthError, wordsOf } from './errors.js';
import { readSmallFile, type SmallFile } from './small-file.js';

export interface WatchedFilesSettings {
  readonly watched: readonly SmallFile[];
  /** Interval between two polls, in ms. */
  readonly pollMs: number;
}

export interface WatchedFilesComponents {
  readonly files: Files;
  readonly clock: Clock;
  /** Applies new contents, in the order of `watched`. When it throws, nothing has changed. */
  readonly apply: (contents: readonly Buffer[]) => Promise<void>;
  /**
   * Applies the part of refused contents that is valid by itself.
   *
   * @param contents in the order of `watched`; `undefined` for a file that cannot be read
   */
  readonly applyPart?: (contents: readonly (Buffer | undefined)[]) => Promise<void>;
  /**
   * How long new contents must stay unchanged before they are applied, in ms. By default, two polls
   * must agree.
   */
  readonly settleMs?: (contents: readonly Buffer[]) => number;
  /**
   * Called when new contents are refused, once for the same contents and reason. The previous
   * contents stay in use.
   */
  readonly onRefused: (reason: string) => void;
}

/**
 * Files that are read again when they change. They are polled, because file system notifications
 * miss files that are renamed or mounted over (Kubernetes does both), and compared by content,
 * because time stamps miss a change within their resolution.
 *
 * A file may be read while it is being written. So a change counts only when two polls agree.
 * Refused contents are tried again when they change, or at the time given by {@link
 * AuthError.againAtMs} or {@link AuthError.againUntilMs}.
 */
export class WatchedFiles {
  readonly #settings: WatchedFilesSettings;
  readonly #components: WatchedFilesComponents;
  #seen: Look | undefined;
  /** The versions of the files before `#seen` was read, if all were known and readable. */
  #versions: string | undefined;
  /** Monotonic time at which the contents in `#seen` were first found. */
  #seenSinceMs = 0;
  /** The contents that were last applied or refused. */
  #judged: Look | undefined;
  /** The error for which `#judged` was refused, if it tells when to try again. */
  #refusal: AuthError | undefined;
  /** The reason for which `#judged` was refused. */
  #refusedFor: string | undefined;
  #timer: Timer | undefined;
  /** Files are read and applied by one caller at a time. */
  readonly #turns = new TaskLimit(1);

  constructor(settings: WatchedFilesSettings, components: WatchedFilesComponents) {
    this.#settings = settings;
    this.#components = components;
  }

  /** Reads the files for the first time. @throws errors of reading and applying */
  load(): Promise<void> {
    return this.#turns.run(async () => {
      const look = await this.#look();
      await this.#applyWhole(look);
      this.#judged = look;
    });
  }

  /**
   * Reads the files now. Waits only while contents may still be being written (`settleMs`).
   *
   * @returns whether the present contents are in use
   */
  async reload(): Promise<boolean> {
    // A network file system may report an old version.
    this.#versions = undefined;
    const unsettledMs = await this.#turns.run(async () => this.#unsettledMs(await this.#look()));
    if (unsettledMs > 0) await sleep(unsettledMs, this.#components.clock);
    return this.#turns.run(async () => {
      const look = await this.#look();
      // Changed again: the next poll or reload takes care of it.
      return this.#unsettledMs(look) > 0 ? false : this.#judge(look);
    });
  }

  start(): void {
    const poll = (): Promise<void> => this.#turns.run(() => this.#poll());
    this.#timer ??= repeat({ everyMs: this.#settings.pollMs }, this.#components.clock, poll);
  }

  /** Stops polling, and waits for a poll that is under way. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    await this.#turns.run(async () => {});
  }

  async #poll(): Promise<void> {
    const previous = this.#seen;
    const look = await this.#look();
    if (!isSame(look, previous) || this.#unsettledMs(look) > 0) return;
    if (isSame(look, this.#judged) && !this.#isDue()) return;
    await this.#judge(look);
  }

  /** Applies contents, or reports why not. @returns whether they are in use */
  async #judge(look: Look): Promise<boolean> {
    const isJudged = isSame(look, this.#judged);
    this.#judged = look;
    this.#refusal = undefined;
    try {
      await this.#applyWhole(look);
      this.#refusedFor = undefined;
      return true;
    } catch (error) {
      if (error instanceof AuthError) this.#refusal = error;
      const reasons = new Set([wordsOf(error)]);
      await this.#components.applyPart?.(contentsOf(look)).catch((other: unknown) => reasons.add(wordsOf(other)));
      const reason = [...reasons].join('; ');
      if (!isJudged || reason !== this.#refusedFor) this.#components.onRefused(reason);
      this.#refusedFor = reason;
      return false;
    }
  }

  /** Whether refused contents may be valid by now. */
  #isDue(): boolean {
    const { againAtMs = Number.POSITIVE_INFINITY, againUntilMs = Number.NEGATIVE_INFINITY } = this.#refusal ?? {};
    const nowMs = this.#components.clock.wallMs();
    return nowMs >= againAtMs || nowMs <= againUntilMs;
  }

  /**
   * How much longer new contents must stay unchanged before they are applied, in ms; 0 or less when
   * they may be.
   */
  #unsettledMs(look: Look): number {
    if (!isReadable(look) || isSame(look, this.#judged)) return 0;
    const settleMs = this.#components.settleMs?.(look) ?? 0;
    return settleMs - (this.#components.clock.monotonicMs() - this.#seenSinceMs);
  }

  async #applyWhole(look: Look): Promise<void> {
    const problem = look.find(isError);
    if (problem !== undefined) throw problem;
    await this.#components.apply(look as readonly Buffer[]);
  }

  /** Reads all files, also after one could not be read. */
  async #look(): Promise<Look> {
    const versions = await this.#readVersions();
    if (versions !== undefined && versions === this.#versions) return this.#seen!;
    const look: (Buffer | Error)[] = [];
    for (const watched of this.#settings.watched) {
      look.push(await readSmallFile(this.#components.files, watched).catch((error: unknown) => error as Error));
    }
    if (!isSame(look, this.#seen)) this.#seenSinceMs = this.#components.clock.monotonicMs();
    this.#seen = look;
    this.#versions = isReadable(look) ? versions : undefined;
    return look;
  }

  async #readVersions(): Promise<string | undefined> {
    const { files } = this.#components;
    // Reading the file reports the error.
    const versionOf = async (path: string): Promise<string | undefined> =>
      await files.versionOf?.(path).catch(() => undefined);
    const versions = await Promise.all(this.#settings.watched.map(({ path }) => versionOf(path)));
    return versions.includes(undefined) ? undefined : versions.join();
  }
}

/** For each file its content, or the error of reading it. */
type Look = readonly (Buffer | Error)[];

function isReadable(look: Look): look is readonly Buffer[] {
  return look.every((found) => Buffer.isBuffer(found));
}

function contentsOf(look: Look): readonly (Buffer | undefined)[] {
  return look.map((found) => (Buffer.isBuffer(found) ? found : undefined));
}

function isSame(one: Look, other: Look | undefined): boolean {
  return one.every((found, at) => {
    const before = other?.[at];
    if (Buffer.isBuffer(found) && Buffer.isBuffer(before)) return found.equals(before);
    return isError(found) && isError(before) && found.message === before.message;
  });
}

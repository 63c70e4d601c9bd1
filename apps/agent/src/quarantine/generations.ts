import { protocolNumbers } from '@commitlog/api/peer';
import { SideFile } from '@commitlog/replicated-log';
import type { Clock, Files, Random } from '@commitlog/runtime';
import * as z from 'zod';
import { type DataDirectory, newId } from '../identity/data-directory.js';
import type { Logger } from '../observability/logger.js';

/** A moment in the history of a data directory. */
export interface Generation {
  /** Random for each process, because a copy that runs reaches the same counts again. */
  readonly run: string;
  readonly count: number;
}

/** The last generation that a node has announced on one of its disks. */
export interface SeenGeneration extends Generation {
  readonly nodeId: string;
  readonly storageId: string;
}

export interface GenerationsComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

interface State {
  /** Generations up to this count are no longer listed, and prove nothing. */
  floor: number;
  /** The last generation of each process on this directory, oldest first. */
  runs: readonly Generation[];
  /** The disks of other nodes, most recently heard last. */
  seen: readonly SeenGeneration[];
  /** Other nodes that have gone into quarantine, and have not been heard since. */
  quarantined: readonly string[];
}

type Directory = Pick<DataDirectory, 'path' | 'identity'>;

const generation = z.object({ run: z.string().max(32), count: z.number().int().min(1) });
const raiseEveryMs = 5000;
/** Maximum length of each list in the file. */
const listedMax = 256;

/**
 * The file `GENERATIONS`: a counter that this node raises while it hears other nodes, and their
 * counters. A node announces only generations that are durable. So if another node has seen one
 * that this directory never had, the directory is an older copy. A failed write only delays that.
 */
export class Generations {
  readonly #directory: Directory;
  readonly #file: SideFile;
  readonly #with: GenerationsComponents;
  readonly #state: State;
  readonly #run: string;
  #durable: Generation | undefined;
  #raisedAtMs = Number.NEGATIVE_INFINITY;
  #saving: Promise<void> | undefined;
  #isChanged = false;

  private constructor(directory: Directory, file: SideFile, state: State, components: GenerationsComponents) {
    this.#directory = directory;
    this.#file = file;
    this.#state = state;
    this.#with = components;
    this.#run = newId(components.random).slice(0, 16);
  }

  static async open(directory: Directory, components: GenerationsComponents): Promise<Generations> {
    const file = new SideFile(directory.path, 'GENERATIONS', components.files);
    const content = await file.load();
    const state: State = content ? JSON.parse(`${content}`) : { floor: 0, runs: [], seen: [], quarantined: [] };
    const generations = new Generations(directory, file, state, components);
    // A missing file is different: the copy may be older than the file.
    if (content === undefined && (await file.exists())) {
      components.logger.warn({}, `${file.path} is damaged: this start cannot tell if the directory is an older copy`);
      generations.#forgetRuns(0);
    }
    return generations;
  }

  /** The generation to announce; `undefined` until this process has stored one. */
  get current(): Generation | undefined {
    return this.#durable;
  }

  get quarantined(): readonly string[] {
    return this.#state.quarantined;
  }

  /** Whether this directory may have had a generation that another node has seen. */
  includes({ run, count }: Generation): boolean {
    const { floor, runs } = this.#state;
    return count <= floor || runs.some((own) => own.run === run && own.count >= count);
  }

  seenOf(node: string): readonly SeenGeneration[] {
    return this.#state.seen.filter(({ nodeId }) => nodeId === node);
  }

  /** Call this for each heartbeat of a node that has compared itself with {@link seenOf}. */
  heard({ nodeId, storageId }: Pick<SeenGeneration, 'nodeId' | 'storageId'>, announced: Generation | undefined): void {
    const state = this.#state;
    if (state.quarantined.includes(nodeId)) {
      state.quarantined = state.quarantined.filter((node) => node !== nodeId);
      this.#saveSoon();
    }
    const known = state.seen.findLast((each) => each.nodeId === nodeId && each.storageId === storageId);
    const next = announced && announced.count !== known?.count ? generation.safeParse(announced).data : undefined;
    if (next !== undefined) {
      state.seen = [...state.seen.filter((each) => each !== known), { nodeId, storageId, ...next }].slice(-listedMax);
      // Later counts of the same run are stored with this node's own.
      if (next.run !== known?.run) this.#saveSoon();
    }
    if (this.#with.clock.monotonicMs() - this.#raisedAtMs >= raiseEveryMs) this.#raise();
  }

  noteQuarantined(node: string): void {
    this.#state.quarantined = [...new Set([...this.#state.quarantined, node])].slice(-listedMax);
    this.#saveSoon();
  }

  /** Makes this directory the current one, although other nodes have seen up to `count` or more. */
  async accept(count: number): Promise<void> {
    await this.#saving;
    this.#forgetRuns(count);
    await this.#save();
  }

  /** Stores what was heard last. */
  async close(): Promise<void> {
    if (this.#durable !== undefined) this.#saveSoon();
    await this.#saving;
  }

  get #count(): number {
    return this.#state.runs.at(-1)?.count ?? this.#state.floor;
  }

  /**
   * Counts rise more slowly than the clock, so its time is above all that peers have seen.
   */
  #forgetRuns(countMin: number): void {
    this.#state.floor = Math.max(Math.floor(this.#with.clock.wallMs()), countMin, this.#count);
    this.#state.runs = [];
  }

  #raise(): void {
    if ((this.#directory.identity?.protocol ?? 1) < protocolNumbers.olderCopies) return;
    const state = this.#state;
    const runs = [...state.runs.filter(({ run }) => run !== this.#run), { run: this.#run, count: this.#count + 1 }];
    if (runs.length > listedMax) state.floor = runs.shift()!.count;
    state.runs = runs;
    this.#raisedAtMs = this.#with.clock.monotonicMs();
    this.#saveSoon();
  }

  #saveSoon(): void {
    this.#isChanged = true;
    this.#saving ??= this.#saveChanges();
  }

  async #saveChanges(): Promise<void> {
    while (this.#isChanged) {
      this.#isChanged = false;
      // The logs report a full or failing disk, and the next generation tries again.
      await this.#save().catch((error: unknown) => this.#with.logger.debug({ error }, 'could not store generations'));
    }
    this.#saving = undefined;
  }

  async #save(): Promise<void> {
    const last = this.#state.runs.at(-1);
    await this.#file.save(Buffer.from(`${JSON.stringify(this.#state)}\n`));
    if (last?.run === this.#run) this.#durable = last;
  }
}

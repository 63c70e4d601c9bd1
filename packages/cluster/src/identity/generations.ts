import { SideFile } from '@commitlog/replicated-log';
import type { Clock, Files, Logger, Random } from '@commitlog/runtime';
import * as z from 'zod';
import { areBranches, type Run, withRun } from './branches.js';
import { type DataDirectory, newId } from './data-directory.js';

/** A moment in the history of a data directory. */
export interface Generation {
  /** Random for each process, because a copy that runs reaches the same counts again. */
  readonly run: string;
  readonly count: number;
  /** The first count of the process. */
  readonly first?: number | undefined;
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

interface Components extends GenerationsComponents {
  /** Called when this node learns that an older copy has run. Resolves when that is stored. */
  readonly onBranch?: () => Promise<void>;
}

interface State {
  /** Generations up to this count are no longer listed, and prove nothing. */
  floor: number;
  /** The last generation of each process on this directory, oldest first. */
  runs: readonly Generation[];
  /** The disks of other nodes, most recently heard last. */
  seen: readonly SeenGeneration[];
  /** The recent runs of all nodes, also those that this node was only told of. */
  history: readonly Run[];
  /** The ids of the runs for which `onBranch` was called. */
  branches: readonly string[];
  /** Other nodes that have gone into quarantine, and have not been heard since. */
  quarantined: readonly string[];
}

type Directory = Pick<DataDirectory, 'path' | 'identity'>;

const [id, positive] = [z.string().max(32), z.number().int().min(1)];
const generation = z.object({ run: id, count: positive, first: positive.optional() });
const toldRun = generation.extend({ storageId: id, first: positive });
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
  readonly #with: Components;
  readonly #state: State;
  readonly #run: string;
  #durable: Generation | undefined;
  #raisedAtMs = Number.NEGATIVE_INFINITY;
  #saving: Promise<void> | undefined;
  #branching: Promise<void> | undefined;
  #isChanged = false;

  private constructor(directory: Directory, file: SideFile, state: State, components: Components) {
    this.#directory = directory;
    this.#file = file;
    this.#state = state;
    this.#with = components;
    this.#run = newId(components.random).slice(0, 16);
  }

  static async open(directory: Directory, components: Components): Promise<Generations> {
    const file = new SideFile(directory.path, 'GENERATIONS', components.files);
    const content = await file.load();
    const empty: State = { floor: 0, runs: [], seen: [], history: [], branches: [], quarantined: [] };
    const state: State = { ...empty, ...JSON.parse(`${content ?? '{}'}`) };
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

  get history(): readonly Run[] {
    return this.#state.history;
  }

  /** Call this with the {@link history} of another node, before any of its messages. */
  learn(told: readonly Run[]): void {
    const state = this.#state;
    const runs = told.slice(-listedMax).filter((each) => toldRun.safeParse(each).success);
    const known = new Set([...state.history.map(({ run }) => run), ...state.branches]);
    const found = runs.filter((each) => !known.has(each.run) && state.history.some((own) => areBranches(own, each)));
    for (const run of runs) state.history = withRun(state.history, run);
    if (found.length === 0) return;
    state.branches = [...state.branches, ...found.map(({ run }) => run)].slice(-listedMax);
    this.#branching = this.#with.onBranch?.();
    this.#saveSoon();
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
      this.learn([{ storageId, ...next, first: next.first ?? next.count }]);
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
    const first = this.#count + 1;
    this.#forgetRuns(count);
    // This run overlaps all that the copy has forgotten, which tells the nodes that are away now.
    this.#noteOwn({ run: newId(this.#with.random), first, count: this.#count });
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

  #noteOwn({ run, count, first = count }: Generation): void {
    const { storageId } = this.#directory.identity!;
    this.#state.history = withRun(this.#state.history, { storageId, run, first, count });
  }

  #raise(): void {
    if (this.#directory.identity === undefined) return;
    const state = this.#state;
    const count = this.#count + 1;
    const first = state.runs.find(({ run }) => run === this.#run)?.first ?? count;
    const runs = [...state.runs.filter(({ run }) => run !== this.#run), { run: this.#run, first, count }];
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
    const content = Buffer.from(`${JSON.stringify(this.#state)}\n`);
    // A branch that is stored is not reported again.
    await this.#branching;
    await this.#file.save(content);
    if (last?.run !== this.#run) return;
    this.#durable = last;
    this.#noteOwn(last);
  }
}

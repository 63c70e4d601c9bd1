/** The systems of a comparison run together and take turns. A failure costs only one turn. */
export class Turns<Name extends string, Running extends { stop(): Promise<void> }> {
  readonly failures: string[] = [];
  readonly running = new Map<Name, Running>();
  readonly say: (line: string) => void;
  readonly #start: (name: Name) => Promise<Running>;

  constructor(start: (name: Name) => Promise<Running>, say: (line: string) => void = sayWithTime) {
    this.#start = start;
    this.say = say;
  }

  /** Starts a system and warms it up, unless it is running. */
  async warm(name: Name, warmUp: (system: Running) => Promise<void>): Promise<Running> {
    const known = this.running.get(name);
    if (known !== undefined) return known;
    const system = await this.#start(name);
    this.running.set(name, system);
    await warmUp(system);
    return system;
  }

  /** Notes a failure instead of throwing it. @returns whether the work succeeded */
  async attempt(what: string, work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      this.failures.push(`${what}: ${(error as Error).message}`);
      this.say(`FAILED: ${this.failures.at(-1)}`);
      return false;
    }
  }

  /** The system starts again for its next turn. */
  async stop(name: Name): Promise<void> {
    await this.running.get(name)?.stop();
    this.running.delete(name);
  }
}

/** Prints progress to standard error, with the seconds since the start. */
function sayWithTime(line: string): void {
  console.error(`${process.uptime().toFixed(0).padStart(4)} s  ${line}`);
}

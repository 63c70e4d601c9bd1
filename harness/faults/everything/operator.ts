import { runCommand } from '../../cluster/command-line.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { type Model, Outage, patienceMs, Turns } from './model.js';

/** Whether the cluster is as a command must leave it. */
type Effect = () => boolean | Promise<boolean>;

/** Uses the command line with its default settings, and judges each command by rules 3 and 4. */
export class Operator {
  /** Each fault takes a turn, so the cluster is healthy during the other ones. */
  readonly #health: Turns = new Turns();
  readonly #fault: Outage = new Outage();
  readonly #cluster: ProcessCluster;
  readonly #model: Model;
  readonly #note: (line: string) => void;

  constructor(cluster: ProcessCluster, model: Model, note: (line: string) => void) {
    this.#cluster = cluster;
    this.#model = model;
    this.#note = note;
  }

  /**
   * Runs a valid command. If it fails during a fault and has had no effect, it runs again on a
   * healthy cluster, where it must succeed.
   *
   * @returns whether it has succeeded
   */
  async command(args: readonly string[], effect?: Effect): Promise<boolean> {
    const beganMs = performance.now();
    let failure = await this.#attempt(args);
    if (failure !== undefined && this.#fault.wasSince(beganMs)) {
      failure = await this.#health.take(async () => {
        const hasWorked = await (async () => await effect?.())().catch(() => false);
        return hasWorked ? undefined : await this.#attempt(args);
      });
    }
    const name = `commitlog ${args.join(' ')}`;
    if (failure !== undefined) this.#model.report('failedCommands', `${name}: ${failure}`);
    else if (effect !== undefined) await this.#model.expect('withoutEffect', `${name} has had its effect`, effect);
    return failure === undefined;
  }

  /** Causes a fault, which lasts until the cluster is healthy again. */
  disturb(fault: () => Promise<void>): Promise<void> {
    return this.#health.take(() => this.#fault.during(fault));
  }

  /** @returns the output of a command that changes nothing @throws Error unless it succeeds */
  ask(args: readonly string[]): Promise<string> {
    const environment = { COMMITLOG_DEADLINE: undefined };
    return runCommand(this.#cluster, args, { environment, kill: AbortSignal.timeout(patienceMs) });
  }

  /** @returns why the command has failed; `undefined` if it has not */
  async #attempt(args: readonly string[]): Promise<string | undefined> {
    this.#note(`commitlog ${args.join(' ')}`);
    try {
      const output = await this.ask(args);
      this.#note(`commitlog ${args.join(' ')} has succeeded: ${output}`);
      return undefined;
    } catch (error) {
      const { killed, stderr } = error as { readonly killed?: boolean; readonly stderr?: string };
      const failure = `${killed ? `it did not end in ${patienceMs / 1000} s. ` : ''}${stderr?.trim() ?? error}`;
      this.#note(`commitlog ${args.join(' ')} has failed: ${failure}`);
      return failure;
    }
  }
}

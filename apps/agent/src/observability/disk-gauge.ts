import type { Clock, DiskSpace, Files } from '@commitlog/runtime';

export interface DiskGaugeComponents {
  readonly files: Pick<Files, 'space'>;
  readonly clock: Clock;
}

/** The status of a node must not wait for a disk that hangs. */
const waitMsMax = 200;

/** Measures the file system of a directory on demand, with at most one system call in flight. */
export class DiskGauge {
  readonly #dir: string;
  readonly #with: DiskGaugeComponents;
  #measuring: Promise<DiskSpace | undefined> | undefined;

  constructor(dir: string, components: DiskGaugeComponents) {
    this.#dir = dir;
    this.#with = components;
  }

  /** @returns `undefined` if the disk fails, or does not answer in time */
  async measure(): Promise<DiskSpace | undefined> {
    const { files, clock } = this.#with;
    if (files.space === undefined) return undefined;
    this.#measuring ??= new Promise((resolve) => {
      const timer = clock.after(waitMsMax, () => resolve(undefined));
      const finish = (space?: DiskSpace): void => {
        timer.cancel();
        this.#measuring = undefined;
        resolve(space);
      };
      files.space!(this.#dir).then(finish, () => finish());
    });
    return await this.#measuring;
  }
}

import { execFile, spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

export interface DiskSpeed {
  readonly syncMs: number;
  /** The limit of each node, of which an fsync takes three. Default: none. */
  readonly operationsPerSecond?: number;
}

/**
 * Slows the fsyncs of nodes down, with a library that replaces those of the C library. Unlike a
 * patch of `node:fs`, it blocks the calling thread, and also reaches worker threads.
 */
export class DiskThrottle {
  /** The variables with which a process loads the library. */
  readonly environment: NodeJS.ProcessEnv;
  readonly #speedPath: string;

  private constructor(library: string, speedPath: string) {
    this.environment = { LD_PRELOAD: library, DISK_THROTTLE_PATH: speedPath };
    this.#speedPath = speedPath;
  }

  /** Returns what this machine lacks, if anything. */
  static missing(): string | undefined {
    const hasCompiler = process.platform === 'linux' && spawnSync('gcc', ['--version']).status === 0;
    return hasCompiler ? undefined : 'slow disks need Linux and gcc';
  }

  /** Compiles the library into `dir`. The disks are fast at first. */
  static async build(dir: string): Promise<DiskThrottle> {
    const source = fileURLToPath(new URL('disk-throttle.c', import.meta.url));
    const [library, speedPath] = [join(dir, 'disk-throttle.so'), join(dir, 'disk-speed')];
    await promisify(execFile)('gcc', ['-shared', '-fPIC', '-O1', '-pthread', '-o', library, source, '-ldl']);
    await writeFile(speedPath, new Int32Array(2));
    return new DiskThrottle(library, speedPath);
  }

  async set({ syncMs, operationsPerSecond = 0 }: DiskSpeed): Promise<void> {
    // The nodes have mapped the file, so it must not be truncated.
    await writeFile(this.#speedPath, Int32Array.of(1000 * syncMs, operationsPerSecond), { flag: 'r+' });
  }
}

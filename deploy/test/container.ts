import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Place } from '../../harness/cluster/network.js';
import type { Image } from './image.js';

/** Mounts what a container engine mounts, and runs the command. The image is read-only. */
const enter = `
  root=$1 user=$2 directory=$3 volumes=$4
  shift 4
  mount --bind "$root" "$root"
  mount -o remount,bind,ro "$root"
  mount -t proc proc "$root/proc"
  mount --rbind /dev "$root/dev"
  for volume in $volumes; do
    IFS=: read -r source target access <<END
$volume
END
    mount --bind "$source" "$root$target"
    mount -o "remount,bind,$access" "$root$target"
  done
  exec chroot --userspec="$user" "$root" /bin/sh -c 'cd "$0" && exec env -i "$@"' "$directory" "$@"
`;

/** A directory or file of this machine that a container sees at another path. */
export interface Volume {
  readonly source: string;
  readonly target: string;
  readonly isReadOnly?: boolean;
}

export interface ContainerSettings {
  /** Default: that of the image. */
  readonly user?: string | undefined;
  /** Default: that of the image. */
  readonly entrypoint?: readonly string[] | undefined;
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes?: readonly Volume[];
  /** Default: nothing. */
  readonly input?: string | undefined;
}

/** Runs commands with the files of an image, as a container engine does, as process 1. */
export class Container {
  readonly #process: ChildProcess;
  #output = '';

  private constructor(child: ChildProcess) {
    this.#process = child;
    for (const stream of [child.stdout!, child.stderr!]) {
      stream.on('data', (text) => {
        this.#output = (this.#output + text).slice(-65_536);
      });
    }
  }

  /** @param place the network that the container is in */
  static async start({ root, config }: Image, place: Place, settings: ContainerSettings): Promise<Container> {
    const { user = config.User, entrypoint = config.Entrypoint, command } = settings;
    const { environment = {}, volumes = [], input = '' } = settings;
    for (const { source, target } of volumes) await createMountPoint(source, join(root, target));
    const mounts = volumes.map(({ source, target, isReadOnly }) => `${source}:${target}:${isReadOnly ? 'ro' : 'rw'}`);
    const variables = [...config.Env, ...Object.entries(environment).map(([name, value]) => `${name}=${value}`)];
    const [program, ...flags] = [...place.command, 'unshare', '--mount', '--pid', '--fork', '--kill-child'];
    const context = [root, user, config.WorkingDir, mounts.join(' ')];
    const inside = [...variables, ...entrypoint, ...command];
    const args = [...flags, 'sh', '-eu', '-c', enter, 'container', ...context, ...inside];
    const child = spawn(program!, args, { stdio: 'pipe' });
    child.stdin.end(input);
    return new Container(child);
  }

  /** The last 64 KiB that the container has written. */
  get output(): string {
    return this.#output;
  }

  get isRunning(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  /** Waits until the command ends, and returns its exit status. */
  async ended(): Promise<number | null> {
    if (this.isRunning) await once(this.#process, 'close');
    return this.#process.exitCode;
  }

  /** Sends SIGTERM to process 1, and returns its exit status. */
  async stop(): Promise<number | null> {
    const { pid } = this.#process;
    if (this.isRunning) process.kill(Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), 'SIGTERM');
    return await this.ended();
  }
}

async function createMountPoint(source: string, path: string): Promise<void> {
  const isDirectory = (await stat(source)).isDirectory();
  await mkdir(isDirectory ? path : dirname(path), { recursive: true });
  if (!isDirectory) await writeFile(path, '');
}

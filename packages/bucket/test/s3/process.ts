import { spawn } from 'node:child_process';
import { once } from 'node:events';

export interface Running {
  hasEnded(): boolean;
  output(): string;
  kill(): Promise<void>;
}

/** Runs a program until its input is closed, so that it also ends if this process is killed. */
export function run(
  command: readonly string[],
  dir: string,
  variables: Readonly<Record<string, string>> = {},
): Running {
  const script = 'exec 3<&0; (read -r _ <&3; kill -9 $$) & exec "$@"';
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...command], {
    cwd: dir,
    env: { HOME: dir, TMPDIR: dir, ...variables },
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  const closed = once(child, 'close');
  let output = '';
  child.stderr.on('data', (chunk: Buffer) => {
    output = `${output}${chunk}`.slice(-8000);
  });
  return {
    hasEnded: () => child.exitCode !== null || child.signalCode !== null,
    output: () => output,
    async kill() {
      child.stdin.destroy();
      await closed;
    },
  };
}

/** The processes of one kind of server. */
export interface ServerProcesses {
  /** Holds the objects, if another process answers the requests. */
  readonly storage?: Running;
  /** Starts the process that answers S3 requests. */
  readonly startGateway: () => Running;
  /** Removes the files outside of the server's directory. */
  readonly cleanUp?: () => Promise<void>;
}

export interface ServerSettings {
  readonly program: string;
  readonly dir: string;
  readonly port: number;
  readonly bucket: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly readOnlyEnvironment: Readonly<Record<string, string>>;
  readonly allowsUnsigned: boolean;
}

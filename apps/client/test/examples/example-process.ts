import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

/** A program of the folder `examples`, in a process of its own. Disposing of it kills it. */
export interface ExampleProcess extends AsyncDisposable {
  readonly child: ChildProcess;
  /** The exit status, or the name of the signal that has ended the process. */
  readonly exited: Promise<number | string>;
}

/** @param preload JavaScript that runs before the example, to inject a fault */
export function startExample(name: string, args: readonly string[], preload = ''): ExampleProcess {
  const flags = ['--no-warnings', '--import', `data:text/javascript,${encodeURIComponent(preload)}`, '--import', 'tsx'];
  const child = spawn(process.execPath, [...flags, `examples/${name}`, ...args], {
    cwd: fileURLToPath(new URL('../..', import.meta.url)),
    // The package that users install loads much faster than the sources.
    env: { ...process.env, TSX_TSCONFIG_PATH: 'test/installed.json' },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const exited = once(child, 'close').then(([status, signal]) => (status ?? signal) as number | string);
  return {
    child,
    exited,
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}

import { temporaryDirectory } from '../../../scripts/kit/temporary.mjs';

/** Runs a function in a temporary directory and removes the directory afterwards. */
export async function inFreshDirectory<T>(parent: string, run: (dir: string) => Promise<T>): Promise<T> {
  const { path, remove } = temporaryDirectory('commitlog-bench-', parent);
  try {
    return await run(path);
  } finally {
    remove();
  }
}

import { build } from 'esbuild';
import { type Patch, patched } from './mutant.js';

export interface BundleInit {
  /** Path of the worker's main file. */
  readonly entry: string;
  /** Path of the bundle. */
  readonly outfile: string;
  /** Folder of the sources that patches refer to, with a slash at its end. */
  readonly sources: string;
  readonly patches: readonly Patch[];
}

/**
 * Bundles a worker and applies patches to the bundle. The sources do not change.
 *
 * @throws Error if a patch does not match exactly once
 */
export async function bundleWorker(
  { entry, outfile, sources, patches }: BundleInit,
  { read }: { readonly read: (path: string) => string },
): Promise<void> {
  const applied = new Set<Patch>();
  await build({
    entryPoints: [entry],
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    conditions: ['@commitlog/source'],
    outfile,
    // CommonJS dependencies load Node's modules with `require`, which ES modules do not have.
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
    logLevel: 'error',
    plugins: [
      {
        name: 'patches',
        setup: (plugin) => {
          plugin.onLoad({ filter: /\.ts$/ }, ({ path }) => {
            const own = patches.filter(({ file }) => path === sources + file);
            if (own.length === 0) return undefined;
            for (const patch of own) applied.add(patch);
            return { contents: own.reduce(patched, read(path)), loader: 'ts' };
          });
        },
      },
    ],
  });
  const [missed] = patches.filter((patch) => !applied.has(patch));
  if (missed !== undefined) throw new Error(`a patch is of ${missed.file}, which the worker does not import`);
}

/** Bundles the part of a package that runs in a browser: its folder `src/viewer`. */
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { root } from '../workspace.mjs';

/** @type {Map<string, { script: string, style: string }>} */
const built = new Map();

/** The script and style of a package such as `console`, bundled once per process. */
export function viewerOf(/** @type {string} */ name) {
  const folder = join(root, 'packages', name, 'src/viewer');
  const viewer = built.get(name) ?? {
    script: bundle(join(folder, 'main.ts')),
    style: bundle(join(folder, 'style.css')),
  };
  built.set(name, viewer);
  return viewer;
}

/** The module that replaces `#viewer` in a build, so that nothing is bundled at run time. */
export function viewerModule(/** @type {string} */ name) {
  return `export const viewer = () => (${JSON.stringify(viewerOf(name))});\n`;
}

function bundle(/** @type {string} */ file) {
  const { outputFiles } = buildSync({
    entryPoints: [file],
    // An installation from git has no links between the packages.
    alias: {
      '@commitlog/runtime/internal': join(root, 'packages/runtime/src/internal.ts'),
      '@commitlog/web-page/dom': join(root, 'packages/web-page/src/viewer/dom.ts'),
    },
    bundle: true,
    minify: true,
    format: 'iife',
    target: 'es2022',
    charset: 'utf8',
    write: false,
    logLevel: 'error',
  });
  const [output] = outputFiles;
  if (output === undefined) throw new Error(`esbuild made nothing of ${file}`);
  return output.text.trim();
}

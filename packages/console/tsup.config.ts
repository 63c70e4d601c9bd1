import { writeFileSync } from 'node:fs';
import { defineConfig } from 'tsup';
import { viewerModule } from '../../scripts/build/viewers.mjs';

export default defineConfig({
  entry: ['src/index.ts'],
  format: 'esm',
  target: 'node26',
  sourcemap: true,
  clean: true,
  external: ['#viewer'],
  // The page's script and style go out as two strings: who installs the package bundles nothing.
  onSuccess: async () => writeFileSync('dist/viewer.js', viewerModule('console')),
});

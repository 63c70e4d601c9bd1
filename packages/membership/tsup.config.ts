import { defineConfig } from 'tsup';

export default defineConfig({
  entry: { index: 'src/index.ts', 'core/index': 'src/core/index.ts', 'seal/index': 'src/seal/index.ts' },
  format: 'esm',
  target: 'node26',
  sourcemap: true,
  clean: true,
});

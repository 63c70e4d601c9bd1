import { defineConfig } from 'tsup';

export default defineConfig({
  entry: ['src/index.ts', 'src/viewer/dom.ts'],
  format: 'esm',
  target: 'node26',
  sourcemap: true,
  clean: true,
});

import { defineConfig } from 'tsup';

export default defineConfig({
  entry: { index: 'src/index.ts', 's3/index': 'src/s3/index.ts', simulated: 'src/simulated.ts' },
  format: 'esm',
  target: 'node26',
  sourcemap: true,
  clean: true,
});

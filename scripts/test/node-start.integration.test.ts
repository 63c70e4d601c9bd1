import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, transform } from 'esbuild';
import { expect, it } from 'vitest';
import { root } from '../workspace.mjs';

/** The files and libraries that these files load at once, directly or not. */
async function loadedBy(...entryPoints: string[]): Promise<string[]> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints,
    outdir: 'unused',
    write: false,
    metafile: true,
    bundle: true,
    format: 'esm',
    platform: 'node',
    conditions: ['@commitlog/source'],
    plugins: [
      {
        name: 'libraries',
        setup: (build) =>
          build.onResolve({ filter: /^[^.]/ }, ({ path, kind }) =>
            kind === 'entry-point' || path.startsWith('@commitlog/') ? undefined : { external: true },
          ),
      },
    ],
  });
  const loaded = new Set(entryPoints);
  for (const file of loaded) {
    for (const { path, kind } of metafile.inputs[file]?.imports ?? []) if (kind !== 'dynamic-import') loaded.add(path);
  }
  return [...loaded];
}

it('a node starts without the large libraries that only some nodes need, and without other commands', async () => {
  const loaded = await loadedBy('apps/cli/src/node/command-line.ts', 'apps/agent/src/node/program-main.ts');
  expect(loaded).toContain('@grpc/grpc-js');
  expect(loaded).not.toContain('@peculiar/x509');
  expect(loaded).not.toContain('fastify');
  expect(loaded.filter((file) => file.startsWith('apps/cli/src/commands/'))).toEqual([
    'apps/cli/src/commands/agent.ts',
  ]);
});

it('no program imports node:http, which would load the code of fetch', async () => {
  const commands = ['apps/cli/src/node/command-line.ts', 'apps/cli/src/commands/all.ts'];
  expect(await loadedBy(...commands, 'apps/agent/src/node/program-main.ts')).not.toContain('node:http');
});

it.each(['apps/cli/src/main.ts', 'apps/agent/src/main.ts'])(
  '%s reaches its version check on Node.js 18',
  async (main) => {
    const loaded = await loadedBy(main);
    expect(loaded).toContain('apps/agent/src/node/node-version.ts');
    // An import of a name that an older Node.js lacks is a syntax error, too.
    const checked = ['node:buffer', 'node:fs', 'node:perf_hooks', 'node:v8'];
    expect(loaded.filter((file) => !file.endsWith('.ts') && !checked.includes(file))).toEqual([]);
    for (const file of loaded.filter((each) => each.endsWith('.ts'))) {
      const compiledFor = async (target: string) =>
        (await transform(readFileSync(join(root, file), 'utf8'), { loader: 'ts', target })).code;
      expect(await compiledFor('node18')).toBe(await compiledFor('node26'));
    }
  },
);

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root, workspacePackages } from '../workspace.mjs';

type Versions = Readonly<Record<string, string>>;
type Manifest = Readonly<Record<'engines' | 'dependencies' | `${'dev' | 'optional' | 'peer'}Dependencies`, Versions>>;
const manifestOf = (folder: string): Manifest => JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
const manifest = manifestOf('.');

const packages = workspacePackages();

/** The apps and the packages that they use: what the root package contains. */
const contained = new Set(packages.filter(({ folder }) => folder.startsWith('apps/')));
for (const { dependencies } of contained) {
  for (const used of packages) if (used.name in dependencies) contained.add(used);
}

/** Third-party dependencies of the packages that the root package contains. */
const thirdParty: Versions = Object.fromEntries(
  [...contained]
    .flatMap(({ dependencies }) => Object.entries(dependencies))
    .filter(([name]) => !name.startsWith('@commitlog/')),
);

it('the root package declares the third-party dependencies of its packages, in the same versions', () => {
  expect(manifest.devDependencies).toMatchObject(thirdParty);
});

it('the root package contains its dependencies, but for the one that it shares with applications', () => {
  // Some package managers install no peer dependencies.
  expect(manifest.dependencies).toEqual({ '@opentelemetry/api': '^1.0.0' });
  expect(manifest.peerDependencies).toMatchObject(manifest.dependencies);
});

it('the root package and the image have the optional dependency of the agent, in the same version', () => {
  const { optionalDependencies } = manifestOf('apps/agent');
  expect(manifest.optionalDependencies).toEqual(optionalDependencies);
  const [, version] = /^ARG CRC32_VERSION=(.*)$/m.exec(readFileSync(join(root, 'deploy/Dockerfile'), 'utf8')) ?? [];
  expect(optionalDependencies).toEqual({ '@node-rs/crc32': version });
});

it('all packages support the same versions of Node.js', () => {
  for (const { folder } of packages) expect([folder, manifestOf(folder).engines]).toEqual([folder, manifest.engines]);
});

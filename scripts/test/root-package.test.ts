import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root, workspacePackages } from '../workspace.mjs';

type Versions = Readonly<Record<string, string>>;
type Manifest = Readonly<Record<'engines' | 'dependencies' | `${'dev' | 'peer'}Dependencies`, Versions>>;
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
  expect({ ...manifest.devDependencies, ...manifest.dependencies }).toMatchObject(thirdParty);
});

it('the root package contains its dependencies, but for native code and the one that it shares', () => {
  expect(Object.keys(manifest.dependencies)).toEqual(['@node-rs/crc32', '@opentelemetry/api']);
  // Some package managers install no peer dependencies.
  expect(manifest.peerDependencies['@opentelemetry/api']).toBe(manifest.dependencies['@opentelemetry/api']);
});

it('the image has the native dependency of the agent, in the same version', () => {
  const [, version] = /^ARG CRC32_VERSION=(.*)$/m.exec(readFileSync(join(root, 'deploy/Dockerfile'), 'utf8')) ?? [];
  expect(version).toBe(manifest.dependencies['@node-rs/crc32']);
});

it('all packages support the same versions of Node.js', () => {
  for (const { folder } of packages) expect([folder, manifestOf(folder).engines]).toEqual([folder, manifest.engines]);
});

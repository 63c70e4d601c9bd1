/**
 * Gives the package `commitlog` and the Helm chart the version of the command line. Changesets
 * raise only the versions of the other packages.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../workspace.mjs';

const read = (/** @type {string} */ path) => JSON.parse(readFileSync(join(root, path), 'utf8'));
const { version } = read('apps/cli/package.json');
const manifest = { ...read('package.json'), version };
writeFileSync(join(root, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);

// `appVersion` is the default tag of the image.
const chart = join(root, 'deploy/helm/commitlog/Chart.yaml');
writeFileSync(chart, readFileSync(chart, 'utf8').replaceAll(/^(version|appVersion): .*/gm, `$1: ${version}`));
console.log(`commitlog ${version}`);

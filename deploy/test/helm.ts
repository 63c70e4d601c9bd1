import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { withImage } from './image.js';
import { repository, runIsolated } from './isolated.js';
import type { Resource } from './kubernetes.js';
import { blockOf } from './operations.js';
import { toolPath } from './tools.js';

const run = promisify(execFile);
const chart = join(repository, 'deploy/helm/commitlog');
const values = join(repository, 'deploy/test/helm-values');

/**
 * Renders the chart with each file of values, validates the result by Kubernetes' API server, and
 * runs the commands of docs/deploy.md with Kubernetes' own controllers.
 */
export async function checkHelm(): Promise<{ readonly variants: number; readonly resources: number }> {
  const helm = await toolPath('helm');
  for (const tool of ['etcd', 'kube-apiserver', 'kube-controller-manager'] as const) await toolPath(tool);
  const manifests: Resource[] = [];
  const files = readdirSync(values);
  for (const file of files) {
    const flags = ['--values', join(values, file)];
    await run(helm, ['lint', '--strict', chart, ...flags]);
    const { stdout } = await run(helm, ['template', 'log', chart, ...flags], { maxBuffer: 2 ** 26 });
    manifests.push(...parseAllDocuments(stdout).flatMap((document) => (document.toJS() as Resource | null) ?? []));
  }
  // The API server knows these only where the Prometheus operator is installed.
  const known = manifests.filter(({ apiVersion }) => !apiVersion.startsWith('monitoring.coreos.com/'));
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  await withImage(architecture, async (image) => {
    const commands = blockOf('## Kubernetes', 'sh');
    const variables = { IMAGE: JSON.stringify(image), MANIFESTS: JSON.stringify(known), COMMANDS: commands };
    await runIsolated('helm-run.ts', variables);
  });
  return { variants: files.length, resources: known.length };
}

import { canStartS3Server, installS3Server } from '@commitlog/bucket/test-server';
import { withImage } from './image.js';
import { runIsolated } from './isolated.js';
import { MissingTool, toolPath } from './tools.js';

/**
 * Validates the chart by Kubernetes' API server, and runs the commands of docs/kubernetes.md with
 * Kubernetes' own controllers.
 */
export async function checkHelm(): Promise<Readonly<Record<string, unknown>>> {
  // The isolated process cannot download them.
  for (const tool of ['helm', 'kubectl', 'etcd', 'kube-apiserver', 'kube-controller-manager', 'kcat'] as const) {
    await toolPath(tool);
  }
  if (!canStartS3Server()) throw new MissingTool('SeaweedFS cannot be installed without micromamba');
  await installS3Server();
  let out = '';
  await withImage(process.arch === 'x64' ? 'amd64' : process.arch, async (image) => {
    out = await runIsolated('helm-run.ts', { IMAGE: JSON.stringify(image) });
  });
  return JSON.parse(out);
}

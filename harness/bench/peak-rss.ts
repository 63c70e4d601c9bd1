import { readFile, writeFile } from 'node:fs/promises';
import type { NodeProcess } from '../cluster/process-cluster.js';

const megabyte = 1_000_000;

/** Highest resident memory of a node's process since its start, as reported by Linux. */
export async function peakRssMbOf(node: NodeProcess): Promise<number> {
  const status = await readFile(`/proc/${node.process!.pid}/status`, 'utf8');
  const [, kibibytes] = /^VmHWM:\s+(\d+) kB$/m.exec(status) ?? [];
  return Math.round((Number(kibibytes) * 1024) / megabyte);
}

/** Lets {@link peakRssMbOf} count from now; see proc_pid_clear_refs(5). */
export async function resetPeakRss(node: NodeProcess): Promise<void> {
  await writeFile(`/proc/${node.process!.pid}/clear_refs`, '5');
}

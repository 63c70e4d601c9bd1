/**
 * Runs before each upgrade and rollback. Compares the pods that exist with `replicas`, and changes
 * the members of the cluster. It fails only if pods would end that the cluster may still need: any
 * other upgrade must be able to repair a cluster that does not answer.
 */
import { findStatefulSet, nodePods } from './kubernetes.mjs';
import { resize } from './resize.mjs';

const { NAMESPACE, RELEASE, REPLICAS, VOTERS } = process.env;

/** Pods count too, because they run without a StatefulSet while their volumes are enlarged. */
async function currentReplicas() {
  const [set, pods] = [await findStatefulSet(), await nodePods()];
  return Math.max(set?.spec.replicas ?? 0, ...pods.keys().map((index) => index + 1));
}

// Process 1 ignores this signal by default, and would work against the job that replaces this one.
process.on('SIGTERM', () => process.exit(1));

const [from, to] = [await currentReplicas(), Number(REPLICAS)];
console.log(`pods: ${from} now, ${to} wanted`);
// Argo CD runs this job before the first installation, too.
if (from === 0) process.exit();

const nodes = Array.from({ length: Math.max(from, to) }, (_, index) => `${RELEASE}-${index}`);
// The service may lead to a node that has just been removed.
const servers = nodes.slice(0, Math.min(from, to)).map((node) => `${node}.${RELEASE}-nodes.${NAMESPACE}.svc:7654`);
const isShrinking = to < from;
const flags = ['--servers', servers.join(','), '--deadline', isShrinking ? '40s' : '10s'];
try {
  const size = { staying: nodes.slice(0, to), leaving: nodes.slice(to), voters: Number(VOTERS) };
  await resize(size, { program: ['commitlog'], flags, report: console.log });
} catch (error) {
  const outcome = isShrinking ? `all ${from} pods stay` : 'warning: repeat the upgrade when the cluster is healthy';
  console.error(`${outcome}: ${error.message}`);
  process.exitCode = isShrinking ? 1 : 0;
}

/**
 * Keeps the quorum during an upgrade or rollback that begins while a pod is down. Kubernetes would
 * restart the pods from the highest number down, even if one with a lower number is not ready
 * (kubernetes 96218), and no disruption budget applies to that.
 *
 * `pause` runs before the new values are applied, and then stops Kubernetes' rolling update.
 * `finish` runs after that, and replaces the pods instead. It begins with the broken ones, because
 * the new values may repair them. If it fails, the update stays paused until the next upgrade.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { deletePod, findStatefulSet, nodePods, patchStatefulSet } from './kubernetes.mjs';

/**
 * @typedef {object} Pod
 * @property {string} name
 * @property {boolean} isReady
 * @property {boolean} isRunning whether its node's process runs
 * @property {boolean} isOutdated whether it must be deleted to get the StatefulSet's template
 */

const { RELEASE, REPLICAS, POD_WAIT_SECONDS } = process.env;
/** Marks a paused StatefulSet, and holds its own update strategy. */
const pausedAnnotation = 'commitlog/paused-strategy';
const askAgainMs = 1000;

async function pause() {
  const { set, pods } = await currentState();
  // An operator who has chosen OnDelete replaces the pods.
  if (set === undefined || set.spec.updateStrategy.type === 'OnDelete') return;
  // While an earlier update is unfinished, Kubernetes may delete a pod at any moment.
  const unsettled = pods.filter(({ isReady, isOutdated }) => !isReady || isOutdated);
  if (unsettled.length === 0) return;
  console.log(`pausing the rolling update, because these pods are not ready or not updated: ${namesOf(unsettled)}`);
  await patchStatefulSet({
    metadata: { annotations: { [pausedAnnotation]: JSON.stringify(set.spec.updateStrategy) } },
    spec: { updateStrategy: { type: 'OnDelete', rollingUpdate: null } },
  });
}

async function finish() {
  const strategy = (await findStatefulSet())?.metadata.annotations?.[pausedAnnotation];
  if (strategy === undefined) return;
  const pods = await replacePods();
  const outdated = pods.filter(({ isOutdated }) => isOutdated);
  if (outdated.length === 0) {
    await patchStatefulSet({
      metadata: { annotations: { [pausedAnnotation]: null } },
      spec: { updateStrategy: JSON.parse(strategy) },
    });
  }
  if (isFinished(pods)) return;
  const outcome =
    outdated.length === 0
      ? 'All pods have the new values.'
      : `To keep the quorum, these pods keep their old values: ${namesOf(outdated)}. Repeat the upgrade when all are ready.`;
  const down = pods.filter(({ isReady }) => !isReady);
  console.error(`Not ready after ${POD_WAIT_SECONDS} s: ${namesOf(down)}. ${outcome}`);
  process.exitCode = 1;
}

/** The names of the pods that this job has deleted. */
const replaced = new Set();

/** Returns the pods when all are replaced, or when it has waited too long for one. */
async function replacePods() {
  for (let progressMs = performance.now(); ; await sleep(askAgainMs)) {
    const { pods } = await currentState();
    const next = nextToReplace(pods);
    for (const { name } of next) {
      console.log(`replacing ${name}`);
      await deletePod(name);
      replaced.add(name);
      progressMs = performance.now();
    }
    const isLate = performance.now() - progressMs > 1000 * Number(POD_WAIT_SECONDS);
    if (isFinished(pods) || isLate) return pods;
  }
}

/** An upgrade that changes no pod waits for none. @param {readonly Pod[]} pods */
function isFinished(pods) {
  return pods.every(({ name, isReady, isOutdated }) => !isOutdated && (isReady || !replaced.has(name)));
}

/** The outdated pods that the cluster can do without now. @param {readonly Pod[]} pods */
function nextToReplace(pods) {
  const outdated = pods.filter(({ isOutdated }) => isOutdated);
  const down = pods.filter(({ isReady }) => !isReady);
  if (down.length === 0) return outdated.slice(-1);
  // Without a ready pod, there is no quorum to keep.
  if (down.length === pods.length) return outdated;
  // A node that runs but is not ready, because it catches up, may be needed in place of another.
  return outdated.filter(({ isReady, isRunning }) => !isReady && (down.length === 1 || !isRunning));
}

/** The StatefulSet, and its pods without those that the upgrade removes. */
async function currentState() {
  let set = await findStatefulSet();
  // Until then, the status names the revision of an earlier template.
  while (set !== undefined && set.status.observedGeneration !== set.metadata.generation) {
    await sleep(askAgainMs);
    set = await findStatefulSet();
  }
  const found = await nodePods();
  /** @type {Pod[]} */
  const pods = Array.from({ length: Math.min(set?.spec.replicas ?? 0, Number(REPLICAS)) }, (_, index) => {
    const name = `${RELEASE}-${index}`;
    const pod = found.get(index);
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) {
      return { name, isReady: false, isRunning: false, isOutdated: false };
    }
    const { conditions = [], containerStatuses = [] } = pod.status;
    return {
      name,
      isReady: conditions.some(({ type, status }) => type === 'Ready' && status === 'True'),
      isRunning: containerStatuses.some(({ name, state }) => name === 'commitlog' && state.running !== undefined),
      isOutdated: pod.metadata.labels['controller-revision-hash'] !== set.status.updateRevision,
    };
  });
  return { set, pods };
}

/** @param {readonly Pod[]} pods */
function namesOf(pods) {
  return pods.map(({ name }) => name).join(', ');
}

// Process 1 ignores this signal by default, and would work against the job that replaces this one.
process.on('SIGTERM', () => process.exit(1));

await { pause, finish }[process.argv[2]]();

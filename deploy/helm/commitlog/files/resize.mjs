/**
 * Prepares a running cluster for another number of pods. Each step depends only on the state of the
 * cluster, so a second run continues one that was interrupted.
 */
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * @typedef {object} Size
 * @property {readonly string[]} staying nodes whose pods stay, or will be created
 * @property {readonly string[]} leaving nodes whose pods will end
 * @property {number} voters number of nodes that should vote afterwards
 *
 * @typedef {object} Components
 * @property {readonly string[]} program the command `commitlog`
 * @property {readonly string[]} flags its flags for the connection
 * @property {(line: string) => void} report receives the progress
 */

const askAgainMs = 1000;
/** How long to wait for logs that make no progress. */
const stalledMs = 120_000;
/** Exit status of a command that got no answer in time, for example during an election. */
const unreached = 3;
const attemptsMax = 3;

/**
 * Resolves when the pods of the leaving nodes can end.
 *
 * @param {Size} size
 * @param {Components} components
 * @throws Error if they cannot. These nodes are then members again, if the cluster answers.
 */
export async function resize({ staying, leaving, voters }, components) {
  const { report } = components;
  for (const node of staying) await admit(node, components);
  try {
    if (leaving.length > 0) await shrink(staying, leaving, components);
    await cluster(['target-voters', `${voters}`], components);
  } catch (error) {
    for (const node of leaving) {
      await admit(node, components).catch(({ message }) => report(`cannot add ${node} again: ${message}`));
    }
    throw error;
  }
}

/**
 * Undoes the removal and the draining of a node. A new node joins by itself.
 *
 * @param {string} node
 * @param {Components} components
 */
async function admit(node, components) {
  if (await cluster(['add', node], components)) components.report(`added ${node} again`);
  await cluster(['drain', node, '--cancel'], components);
}

/**
 * @param {readonly string[]} staying
 * @param {readonly string[]} leaving
 * @param {Components} components
 */
async function shrink(staying, leaving, components) {
  const up = await runningNodes(components);
  const down = staying.filter((node) => !up.includes(node));
  if (down.length > 0) throw new Error(`the nodes that stay must be up: start ${down.join(' and ')}`);

  // All at once, so that no log moves to another node that leaves.
  components.report(`draining ${leaving.join(', ')}`);
  const drains = await Promise.allSettled(leaving.map((node) => drain(node, components)));
  for (const result of drains) if (result.status === 'rejected') throw result.reason;

  // Nodes that are down go first, because the others are needed for a quorum until then.
  const inOrder = [...leaving].reverse().sort((one, other) => Number(up.includes(one)) - Number(up.includes(other)));
  for (const [at, node] of inOrder.entries()) {
    // The previous removal may have left the only copy of a log on this node.
    if (at > 0) await drain(node, components);
    await remove(node, components);
  }
}

/**
 * Moves the logs that can move. The others lose a replica, as when three nodes become one.
 *
 * @param {string} node
 * @param {Components} components
 */
async function drain(node, components) {
  let firstAnswerMs;
  for (;;) {
    const progress = await cluster(['drain', node], components);
    if (progress === undefined || progress.onlyCopies === 0) return;
    if (progress.onlyCopies === undefined) {
      throw new Error('this release cannot tell whether a removal is safe: upgrade the image, then reduce replicas');
    }
    const problem = `${node} has the only copy of ${logs(progress.onlyCopies)}, which cannot move`;
    if (!(await runningNodes(components)).includes(node)) throw new Error(`${problem}: start ${node}`);
    // A log also counts as stuck while a node is briefly silent, or deletes an earlier replica.
    firstAnswerMs ??= performance.now();
    if (performance.now() - firstAnswerMs > stalledMs) {
      throw new Error(`${problem}: free disk space on the nodes that stay`);
    }
    components.report(`${problem} yet`);
    await sleep(askAgainMs);
  }
}

/** @param {Components} components */
async function runningNodes(components) {
  /** @type {{ members: { nodeId: string, role: string, health: string }[] }} */
  const { members } = await cluster(['members'], components);
  return members.filter(({ role, health }) => role !== 'removed' && health === 'alive').map(({ nodeId }) => nodeId);
}

/**
 * Removes a node, and waits until it has left all logs. A log with two replicas needs both to agree
 * on that, so it would stop if the pod ended earlier.
 *
 * @param {string} node
 * @param {Components} components
 */
async function remove(node, components) {
  // This answer may come from the node itself, which learns nothing after its removal.
  if ((await cluster(['remove', node], components)) === undefined) return;
  let fewest = Number.POSITIVE_INFINITY;
  let progressMs = performance.now();
  while (performance.now() - progressMs < stalledMs) {
    await sleep(askAgainMs);
    const { logsLeft = fewest, onlyCopies } = await cluster(['remove', node], components);
    if (onlyCopies > 0) throw new Error(`${node} has the only copy of ${logs(onlyCopies)}: try again to move it`);
    if (logsLeft === 0) return components.report(`removed ${node}`);
    if (logsLeft >= fewest) continue;
    [fewest, progressMs] = [logsLeft, performance.now()];
    components.report(`waiting until ${node} has left ${logs(logsLeft)}`);
  }
  const { sentence } = await cluster(['status'], components);
  throw new Error(`some logs still need ${node}. ${sentence}`);
}

/**
 * Runs a subcommand of `commitlog cluster`, and returns its JSON. Returns `undefined` if there is
 * nothing to do: the node to add is a member, or the cluster does not have the node.
 *
 * @param {readonly string[]} args
 * @param {Components} components
 */
async function cluster(args, { program: [file = '', ...before], flags }) {
  for (let attempt = 1; ; attempt += 1) {
    const { failure, out } = await new Promise((resolve) => {
      execFile(file, [...before, 'cluster', ...args, ...flags, '--json'], (failure, out) => resolve({ failure, out }));
    });
    if (out === '') throw failure;
    const answer = JSON.parse(out.trim().split('\n').at(-1));
    if (answer.error === undefined) return answer;
    if (['MEMBER_EXISTS', 'MEMBER_NOT_FOUND'].includes(answer.error.code)) return undefined;
    if (failure.code !== unreached || attempt === attemptsMax) {
      throw new Error(`commitlog cluster ${args.join(' ')}: ${answer.error.message}`);
    }
    await sleep(askAgainMs);
  }
}

/** @param {number} count */
function logs(count) {
  return count === 1 ? '1 log' : `${count} logs`;
}

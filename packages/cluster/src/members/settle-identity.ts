import { peerProtocol, type peerV1 } from '@commitlog/api/peer';
import { backoffMs, type Clock, type Logger, type Random, sleep } from '@commitlog/runtime';
import { AgentError } from '../errors.js';
import { type DataDirectory, type Identity, newId } from '../identity/data-directory.js';
import { olderClusterError, questionOf } from '../peers/handshake.js';
import type { Introduction } from '../peers/identify.js';
import { createsAtOnce, type Newcomer, othersOf } from './newcomer.js';

export interface SettleInit extends Newcomer {
  readonly clusterName: string;
}

export interface SettleComponents {
  /** Asks the node at an address who it is. Rejects with the reason if there is no valid answer. */
  readonly identify: (target: string, self: peerV1.Handshake) => Promise<Introduction>;
  /** Resolves unless a cluster still counts this node's address as that of a member. */
  readonly waitForFormerPeers: () => Promise<void>;
  readonly random: Random;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** The first and the longest delay before all nodes are asked again. */
const firstAskAgainMs = 50;
const askAgainMsMax = 500;
/** How often the log reports why a node cannot join: the same reason, and a new one. */
const repeatMs = 10_000;
const changedMs = 1000;

/**
 * Returns the identity in a data directory; `undefined` in a new one.
 *
 * @throws AgentError `not-this-node` if it belongs to another node or cluster
 */
export function knownIdentity(
  { path, identity }: Pick<DataDirectory, 'path' | 'identity'>,
  { nodeId, clusterName }: Pick<SettleInit, 'nodeId' | 'clusterName'>,
): Identity | undefined {
  if (identity === undefined) return undefined;
  for (const [what, is, expected] of [
    ['node', identity.nodeId, nodeId],
    ['cluster', identity.clusterName, clusterName],
  ] as const) {
    if (is === expected) continue;
    const message = `${path} belongs to ${what} "${is}", and this is "${expected}": use another directory, or the settings that it was created with`;
    throw new AgentError('not-this-node', message);
  }
  return identity;
}

/**
 * Gives a new data directory its identity: of a node of the cluster that answers, or of the first
 * node of a new cluster.
 *
 * @throws AgentError `no-cluster`, `bootstrap-refused`, `older-cluster`, `stopped`
 */
export async function settleIdentity(
  directory: DataDirectory,
  init: SettleInit,
  components: SettleComponents,
): Promise<Identity> {
  const { nodeId, storageId, clusterName, bootstrap, join } = init;
  if (!bootstrap && othersOf(init).length === 0) {
    const found = join.length === 0 ? '' : `, and --join names only this node, ${init.advertised}`;
    const message = `${directory.path} is new${found}: create a cluster with --bootstrap, on exactly one node, or join one with --join host:port`;
    throw new AgentError('no-cluster', message);
  }
  const membership = createsAtOnce(init)
    ? await createdAtOnce(init, components)
    : await joinedOrCreated(init, components);
  const identity: Identity = { ...membership, clusterName, nodeId, storageId };
  await directory.save(identity);
  return identity;
}

/** How a new node belongs to its cluster. */
type NewMembership = Pick<Identity, 'clusterId' | 'protocol' | 'state'>;

/**
 * A new cluster uses the highest protocol number from the start, so nodes of older releases cannot
 * join it. That includes one that finalizes upgrades manually: it has no release to go back to.
 */
function newCluster({ random }: SettleComponents): NewMembership {
  return { clusterId: newId(random), protocol: peerProtocol.max, state: 'founding' };
}

/**
 * Creates no second cluster if another node answers at this node's own address, or expects it
 * there.
 */
async function createdAtOnce(init: SettleInit, components: SettleComponents): Promise<NewMembership> {
  const [{ target, introduction }] = (await askAll([init.advertised], init, components)) as [Answer];
  if (introduction === undefined || !isMember(introduction)) {
    await components.waitForFormerPeers();
    return newCluster(components);
  }
  const message = `there is a cluster already: node "${introduction.handshake.nodeId}" answers at ${target}. Join it (--join ${target}) instead of --bootstrap`;
  throw new AgentError('bootstrap-refused', message);
}

/**
 * Joins the cluster of the first node in the list that belongs to one. With `bootstrap`, creates a
 * cluster once all others have answered in the same round that they belong to none. Until then,
 * waits, and logs every few seconds for which nodes and why: nodes may be started in any order.
 */
async function joinedOrCreated(init: SettleInit, components: SettleComponents): Promise<NewMembership> {
  const { clock, logger } = components;
  const { bootstrap } = init;
  const others = othersOf(init);
  let said = { why: '', atMs: Number.NEGATIVE_INFINITY };
  for (let tries = 0; ; tries += 1) {
    const answers = await askAll(others, init, components);
    const member = answers.map(({ introduction }) => introduction).find((each) => each && isMember(each));
    if (member !== undefined) {
      // The lowest number that a member speaks is the one that its cluster uses.
      const { clusterId, protocolMin } = member.handshake;
      if (protocolMin < peerProtocol.min) throw olderClusterError(member.handshake);
      return { clusterId, protocol: protocolMin, state: 'joining' };
    }
    const obstacles = answers.flatMap((answer) => (bootstrap ? obstacleToCreating(answer, init) : whyNot(answer)));
    if (bootstrap && obstacles.length === 0) {
      // The list may lack a member that has kept its disk.
      await components.waitForFormerPeers();
      logger.info({ others }, 'all other nodes have answered that they belong to no cluster: creating one');
      return newCluster(components);
    }
    const [why, nowMs] = [obstacles.join('; '), clock.monotonicMs()];
    if (nowMs - said.atMs >= (why === said.why ? repeatMs : changedMs)) {
      const waiting = bootstrap
        ? 'found no cluster to join. Creates one once these nodes have answered that they belong to none'
        : 'cannot join a cluster yet, trying again';
      logger.warn({ join: others }, `${waiting}${bootstrap ? ':' : '.'} ${why}`);
      said = { why, atMs: nowMs };
    }
    await sleep(backoffMs(tries, { first: firstAskAgainMs, max: askAgainMsMax }), clock, components.signal);
  }
}

/** Why this node cannot create a cluster after this answer; empty if it can. */
function obstacleToCreating(answer: Answer, { nodeId }: SettleInit): readonly string[] {
  const { target, introduction } = answer;
  if (introduction === undefined) return whyNot(answer);
  const { address, mayCreateCluster, handshake } = introduction;
  // The name in the list may lead to several nodes, or still to a node that had the address before.
  // Then the node that was meant has not answered.
  if (address !== target) {
    return [`${target}: node "${handshake.nodeId}" answers, which advertises ${address}. List it by that address`];
  }
  // Otherwise two nodes with `bootstrap` would create two clusters.
  const isFirst = !mayCreateCluster || nodeId < handshake.nodeId;
  return isFirst ? [] : [`${target}: node "${handshake.nodeId}" has --bootstrap, too, and comes first`];
}

/** Why the node cannot be joined. */
function whyNot({ target, introduction, problem }: Answer): readonly string[] {
  if (introduction === undefined) return [`${target}: ${problem}`];
  return [`${target}: node "${introduction.handshake.nodeId}" has not joined a cluster itself`];
}

function isMember({ handshake }: Introduction): boolean {
  return handshake.clusterId !== '';
}

/** The answer of one node. */
interface Answer {
  readonly target: string;
  /** Absent if it gave no valid one. */
  readonly introduction?: Introduction;
  readonly problem?: string;
}

/** Makes a handshake with all nodes at the same time. */
async function askAll(
  targets: readonly string[],
  { nodeId, storageId }: SettleInit,
  { identify, signal }: SettleComponents,
): Promise<readonly Answer[]> {
  signal.throwIfAborted();
  const self = questionOf({ clusterId: '', nodeId, storageId });
  const answers = await Promise.all(
    targets.map(async (target): Promise<Answer> => {
      try {
        return { target, introduction: await identify(target, self) };
      } catch (error) {
        return { target, problem: (error as Error).message };
      }
    }),
  );
  signal.throwIfAborted();
  return answers;
}

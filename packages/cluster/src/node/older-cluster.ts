/*
 * This release cannot work with nodes that use a protocol number below `peerProtocol.min`. So a
 * node opens a data directory with such a number only once those nodes have stopped. It then raises
 * the number, after which their release refuses the directory.
 */

import { ApiError, defaultLog } from '@commitlog/api';
import { peerProtocol, type peerV1 } from '@commitlog/api/peer';
import { FileStore } from '@commitlog/membership';
import { membersOf, nodeOf } from '@commitlog/raft';
import { Reserve, storedConfiguration } from '@commitlog/replicated-log';
import { type Clock, type Files, hasErrorCode, type Logger, sleep } from '@commitlog/runtime';
import { addressText } from '../address.js';
import { AgentError } from '../errors.js';
import { DataDirectory, type Identity, readIdentity } from '../identity/data-directory.js';
import { knownIdentity } from '../members/settle-identity.js';
import { olderClusterError, questionOf } from '../peers/handshake.js';
import { identify } from '../peers/identify.js';
import type { Dialer } from '../peers/open-channel.js';

export interface NodeDirectoryInit {
  readonly path: string;
  readonly nodeId: string;
  readonly clusterName: string;
  /** Nodes to ask in addition to the saved contacts, each `host:port`. */
  readonly join: readonly string[];
  /** The operator says that nodes which give no answer have stopped. */
  readonly assumesStopped: boolean;
}

export interface NodeDirectoryComponents extends Dialer {
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborts when the node stops. */
  readonly signal: AbortSignal;
}

/** What is known about the node at an address. */
type Contact =
  | { readonly kind: 'running'; readonly handshake: peerV1.Handshake }
  | { readonly kind: 'stopped' }
  | { readonly kind: 'silent'; readonly problem: string };

/** On a busy machine, TLS alone takes more than a second. */
const answerMs = 5000;
const askAgainMs = 1000;
/** How often the log repeats for which contacts the node waits. */
const repeatMs = 10_000;

/**
 * Opens the data directory of a node that is about to run. Afterwards, an identity in it has at
 * least the lowest protocol number of this release.
 *
 * @throws AgentError `older-cluster`, before anything is written; `not-this-node`; and as
 * {@link DataDirectory.open} does
 */
export async function openNodeDirectory(
  init: NodeDirectoryInit,
  components: NodeDirectoryComponents,
): Promise<DataDirectory> {
  const { path } = init;
  const { files, logger } = components;
  // Without the lock, because opening the directory writes to it.
  const stored = await readIdentity(path, { files }).catch((error: unknown) => {
    // Opening it creates the directory, or reports the damage, unless a restore is still writing.
    if (hasErrorCode(error, 'ENOENT', 'identity-damaged')) return undefined;
    throw error;
  });
  if (stored === undefined || stored.protocol >= peerProtocol.min) return await DataDirectory.open(path, { files });

  knownIdentity({ path, identity: stored }, init);
  await waitForFullStop(stored, init, components);
  const directory = await DataDirectory.open(path, { files });
  try {
    const protocol = Math.max(directory.identity!.protocol, peerProtocol.min);
    await new Reserve(path, files).spend(() => directory.change({ protocol }));
    const message = `raised the protocol number of ${path} from ${stored.protocol} to ${protocol}: releases before 0.5.0 refuse it from now on`;
    logger.info({ protocol }, message);
    return directory;
  } catch (error) {
    await directory.close();
    throw error;
  }
}

/**
 * Resolves once no contact runs with a lower number. Nodes that start at the same time do not wait
 * for each other: a node listens only after this check, so until then it counts as stopped.
 */
async function waitForFullStop(
  identity: Identity,
  init: NodeDirectoryInit,
  components: NodeDirectoryComponents,
): Promise<void> {
  const { clock, logger, signal } = components;
  const targets = await addressesToAsk(identity, init, components);
  let saidAtMs = Number.NEGATIVE_INFINITY;
  for (;;) {
    const contacts = await Promise.all(targets.map((target) => ask(target, identity, components)));
    signal.throwIfAborted();
    const running = contacts.filter((contact) => contact.kind === 'running');
    const older = running.find(({ handshake }) => handshake.protocolMin < peerProtocol.min);
    if (older !== undefined) throw olderClusterError(older.handshake);
    const problems = contacts.filter((contact) => contact.kind === 'silent').map(({ problem }) => problem);
    // A node that runs with a supported number shows that the cluster is past the older ones.
    if (problems.length === 0 || running.length > 0 || init.assumesStopped) return;
    if (clock.monotonicMs() - saidAtMs >= repeatMs) {
      logger.warn(
        { protocol: identity.protocol },
        `waiting to upgrade ${init.path}, because a node of the older release may still run at ${problems.join(', and at ')}. If all nodes of that release have stopped, restart this one with --upgrade-assume-stopped`,
      );
      saidAtMs = clock.monotonicMs();
    }
    await sleep(askAgainMs, clock, signal);
    signal.throwIfAborted();
  }
}

/** @throws AgentError `older-cluster` if the cluster has other nodes, and no address is known */
async function addressesToAsk(
  { nodeId }: Identity,
  { path, join, assumesStopped }: NodeDirectoryInit,
  { files }: NodeDirectoryComponents,
): Promise<readonly string[]> {
  const saved = await new FileStore({ directory: path }, { files }).load();
  const targets = new Set([...(saved?.contacts ?? []).map(addressText), ...join]);
  if (targets.size > 0 || assumesStopped) return [...targets];
  const members = await storedConfiguration(`${path}/logs/${defaultLog}`, files);
  const others = [...(members ? membersOf(members) : [])].map(nodeOf).filter((node) => node !== nodeId);
  if (others.length === 0) return [];
  const message = `cannot upgrade ${path}, because it has no address at which to check that the older release has stopped on ${others.join(', ')}: name these nodes with --join or, if they have all stopped, pass --upgrade-assume-stopped`;
  throw new AgentError('older-cluster', message);
}

async function ask(target: string, identity: Identity, dialer: Dialer): Promise<Contact> {
  try {
    const { handshake } = await identify({ target, self: questionOf(identity), timeoutMs: answerMs }, dialer);
    // A node with an empty directory may have the address now.
    return handshake.clusterId === identity.clusterId ? { kind: 'running', handshake } : { kind: 'stopped' };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // grpc-js reports the reason for a failed connection only in its message.
    const isStopped = error.code === 'WRONG_CLUSTER' || error.message.includes('ECONNREFUSED');
    return isStopped ? { kind: 'stopped' } : { kind: 'silent', problem: `${target} (${error.message})` };
  }
}

import { checkHandshake, type Features, featuresOf, type peerV1 } from '@commitlog/api/peer';
import { memberId, membersOf, nodeOf, type Problem, type RaftHost } from '@commitlog/raft';
import {
  DiskBudget,
  Housekeeper,
  type OutcomeOfOverdue,
  ReplicatedLog,
  type ReplicatedLogSettings,
  type ScrubProblem,
  type Transaction,
} from '@commitlog/replicated-log';
import { type Clock, type Datagrams, type Files, type Logger, type Random, Wakeup } from '@commitlog/runtime';
import { AgentError } from '../errors.js';
import { type DataDirectory, type Identity, storageIdIn } from '../identity/data-directory.js';
import { blame } from '../identity/member-repair.js';
import { decodeClusterState } from '../members/cluster-state.js';
import type { Gossip, GossipSettings } from '../members/gossip.js';
import type { HostNames } from '../members/gossip-address.js';
import { GossipKeys } from '../members/gossip-keys.js';
import { NodeLiveness } from '../members/node-liveness.js';
import { PeerConnections } from '../members/peer-connections.js';
import { ProtocolUpgrade } from '../members/protocol-upgrade.js';
import { Reconciler, type ReconcilerComponents } from '../members/reconciler.js';
import { isDiskFull, Roster, type RosterComponents } from '../members/roster.js';
import { VoterClocks } from '../members/voter-clocks.js';
import { Forwarding } from '../peers/forwarding.js';
import { memberHandshake } from '../peers/handshake.js';
import { identify } from '../peers/identify.js';
import type { KeyringFile } from '../peers/keyring-file.js';
import type { Dialer } from '../peers/open-channel.js';
import type { PeerCredentials } from '../peers/peer-credentials.js';
import { CopyCheck } from '../quarantine/copy-check.js';
import type { Quarantine } from '../quarantine/quarantine.js';
import { GrpcSystemPeers } from '../system/grpc-system-peers.js';
import { SystemGroup, type SystemGroupInit } from '../system/system-group.js';
import type { SystemStore } from '../system/system-store.js';
import { ClusterView } from './cluster-view.js';
import { grpcNetwork, type Network, type NodeTransport } from './network.js';
import { claimSender } from './space-claims.js';

export interface NodeSettings {
  readonly identity: Identity;
  /** Whether only an operator may raise the protocol number. */
  readonly finalizesManually: boolean;
  readonly gossip: GossipSettings;
  readonly host: ConstructorParameters<typeof RaftHost>[0];
  /** Of the log `default`. */
  readonly log: ReplicatedLogSettings;
  /** Its `reconciler` applies to `default`, too. */
  readonly system: SystemGroupInit;
}

export interface NodeComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  /** Default: gRPC, and UDP for gossip. */
  readonly network?: Network;
  readonly datagrams: Datagrams;
  readonly hosts?: HostNames;
  readonly logger: Logger;
  readonly directory: DataDirectory;
  readonly quarantine: Quarantine;
  readonly peers: PeerCredentials;
  readonly keyring: KeyringFile | undefined;
  readonly metrics: { problem(kind: string): void };
  /** Finds the outcome of an overdue transaction in the store. Without this, logs never end one. */
  readonly storedOutcome?: (
    transaction: Transaction,
    components: { readonly store: SystemStore; readonly random: Random; readonly hasFullDisk: () => boolean },
  ) => ReturnType<OutcomeOfOverdue>;
  /** Called when the disk or the protocol has failed permanently. */
  readonly onFailed: (error: unknown) => void;
}

/** The Raft groups that every node has, and what connects them to other nodes. */
export interface NodeParts {
  readonly identity: Identity;
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
  readonly features: Features;
  readonly gossip: Gossip;
  readonly roster: Roster;
  readonly view: ClusterView;
  readonly wakeup: Wakeup;
  readonly clocks: VoterClocks;
  readonly transport: NodeTransport;
  /** For calls to any node of the cluster. */
  readonly dialer: Required<Dialer>;
  readonly check: CopyCheck;
  readonly forwarding: Forwarding;
  readonly host: RaftHost;
  readonly log: ReplicatedLog;
  readonly system: SystemGroup;
  /** Changes the members of `default`. */
  readonly reconciler: Reconciler;
  readonly connections: PeerConnections;
  readonly gossipKeys: GossipKeys;
  readonly upgrade: ProtocolUpgrade;
  readonly housekeeper: Housekeeper;
  readonly diskBudget: DiskBudget;
  /** Whether any node has announced a full disk. */
  readonly hasFullDisk: () => boolean;
  readonly onProblem: (problem: Problem | ScrubProblem) => void;
  /** For the leaders of all logs, which end overdue transactions without a coordinator. */
  readonly outcomeOfOverdue: OutcomeOfOverdue;
  readonly liveness: NodeLiveness;
  readonly isRemoved: (node: string) => boolean;
  /** Whether a node has announced a full disk. */
  readonly isFull: (node: string) => boolean;
}

/** Timeout of a handshake with a node. On a busy machine, TLS alone takes more than a second. */
const proveMs = 5000;
const entriesLost =
  'this node lacks records that it has acknowledged: is its data directory an older copy? See "A node was started from an older copy" in docs/recover.md';

/** Opens the log `default` and the store of a node. */
export async function openParts(
  settings: NodeSettings,
  components: NodeComponents & Required<Pick<ReconcilerComponents, 'zones'>>,
): Promise<NodeParts> {
  const { identity, finalizesManually } = settings;
  const { clock, logger, peers, metrics, directory, quarantine, keyring, zones, network = grpcNetwork } = components;
  const dialer = { credentials: peers.ofAnyNode, newChannel: network.newChannel };
  let opened: ReplicatedLog | undefined;
  const agreedProtocol = (): number => decodeClusterState(opened?.metadata ?? '')?.protocol ?? 1;
  // The log of a new member is empty at first: then its data directory knows the number.
  const protocol = (): number => Math.max(agreedProtocol(), directory.identity?.protocol ?? 1);
  const features = featuresOf(protocol);
  const self = memberHandshake({ ...identity, finalizesManually }, protocol);
  const member = memberId(identity.nodeId, storageIdIn('default', identity));
  const wakeup = new Wakeup({ clock });
  const onNews = (): void => wakeup.ring();
  const gossip = network.newGossip(settings.gossip, identity, {
    isHeard: (other): boolean => host.isHeard(other) && !host.isSilent(other),
    ...components,
    keyring: keyring?.keyring,
    credentials: peers.ofAnyNode,
    self,
    onNews,
  });
  const prove = (node: string, target: string) => proved(node, target, self, components);
  const ofRoster: RosterComponents = {
    prove,
    clock,
    logger,
    gossip: () => gossip.members(),
    gossipOf: (node) => gossip.member(node),
    savedAddressOf: (node) => gossip.savedAddressOf(node),
  };
  const roster = new Roster({ self: member }, ofRoster);
  const addressOf = (node: string): string | undefined => roster.addressOf(node);
  const isRemoved = (node: string): boolean => decodeClusterState(log.metadata)?.removed.has(node) === true;
  const check: CopyCheck = new CopyCheck(identity, {
    ...components,
    isRemoved,
    isOnlyVoter: () => `${log.member.status.configuration.configuration.voters}` === member,
    withdraw: () => {
      transport.close();
      const nodes = new Set([...otherNodesOf(log, system), ...gossip.members().map(({ name }) => name)]);
      nodes.delete(identity.nodeId);
      const told = [...nodes].map((node) => {
        const address = roster.addressOf(node);
        return address && proved(node, address, { ...self, isQuarantined: true }, components);
      });
      return Promise.allSettled([host.stop(), ...told]);
    },
  });
  const transport = network.newTransport(
    { self },
    {
      addressOf,
      credentials: peers.ofAnyNode,
      check,
      clock,
      onBroken: (node, lane, error) => {
        logger.debug({ node, lane, error }, 'a stream to a peer has failed');
        check.connectionFailed(node, error);
      },
    },
  );
  const onProblem = (problem: Problem | ScrubProblem): void => {
    metrics.problem(problem.kind);
    const fields = { problem, ...('error' in problem && { error: problem.error }) };
    if (problem.kind === 'entries-lost') logger.error(fields, entriesLost);
    else if (problem.kind === 'snapshot-unreadable') logger.error(fields, 'a snapshot on this disk was lost');
    else logger.warn(fields, 'a problem that the node recovers from');
  };
  const sleep = { random: components.random };
  const { commits } = quarantine;
  const host = network.newHost(settings.host, { transport, clock, files: components.files, onProblem, commits, sleep });
  const clocks = new VoterClocks(
    { self: identity.nodeId },
    {
      clock,
      voters: () => opened?.member.status.configuration.configuration.voters.map(nodeOf) ?? [],
      askTime: (node) => timeOf(node, roster.addressOf(node), self, dialer),
    },
  );
  const isClockTrusted = (): boolean => clocks.isTrusted;
  const forwarding = new Forwarding({ ...dialer, clock, addressOf });
  const liveness = new NodeLiveness(identity.nodeId, { gossip, host });
  const housekeeper = new Housekeeper({
    clock,
    onFailing: ({ kind: job, log, error }) => logger.warn({ job, log, error }, 'a background job keeps failing'),
  });
  const diskBudget = new DiskBudget({
    clock,
    housekeeper,
    place: { dir: directory.path, files: components.files },
    ask: claimSender(identity.nodeId, { forwarding, liveness }),
  });
  let store: SystemStore | undefined;
  const hasFullDisk = (): boolean => gossip.members().some(isDiskFull);
  // The store is opened after the log.
  const outcomeOfOverdue: OutcomeOfOverdue = async (transaction) =>
    store && (await components.storedOutcome?.(transaction, { store, random: components.random, hasFullDisk }));
  const log = await ReplicatedLog.open(settings.log, {
    ...components,
    host,
    housekeeper,
    diskBudget,
    nameOf: () => 'default',
    isClockTrusted,
    outcomeOfOverdue,
    onRole: (role, term, leader, cause) => {
      logger.info({ role, term, leader }, `raft: ${role} in term ${term} (${cause})`);
      wakeup.ring();
    },
    onProblem,
    onFailed: (error) => check.failed('default', error),
  }).catch(blame('default'));
  opened = log;
  if (log.member.self !== member) {
    await log.close();
    const message = `the log in ${directory.path} belongs to "${log.member.self}", and the directory to "${member}": restore the right log, or join again with an empty directory`;
    throw new AgentError('identity-damaged', message);
  }
  const closeAndThrow = async (error: unknown): Promise<never> => {
    await log.close();
    throw error;
  };
  // If the log is missing from now on, it was lost.
  if (identity.state !== 'whole') await directory.change({ state: 'whole' }).catch(closeAndThrow);
  const system = await SystemGroup.open(settings.system, {
    ...components,
    host,
    log,
    wakeup,
    self,
    onProblem,
    diskBudget,
    roster: new Roster({ self: member, group: 'system' }, ofRoster),
    onFailed: (error) => check.failed('system', error),
    peers: new GrpcSystemPeers({ self, addressOf, ...dialer }),
  })
    .catch(blame('system'))
    .catch(closeAndThrow);
  store = system.store;
  const view = new ClusterView({ log, roster, gossip: () => gossip.members() });
  const reconciler = new Reconciler(settings.system.reconciler, {
    ...{ group: log, log, roster, zones, clock, logger, wakeup },
    leavesFirst: () => system.opened,
  });
  const gossipKeys = new GossipKeys({
    ...{ self, keyring, peers, addressOf, logger, newChannel: dialer.newChannel },
    nodes: () => view.nodes().filter((node) => !isRemoved(node)),
  });
  const upgrade = new ProtocolUpgrade({
    ...{ self, log, directory, roster, prove, wakeup, logger },
    nodes: () => view.nodes(),
    gossipOf: (node) => gossip.member(node),
  });
  return {
    identity,
    self,
    features,
    dialer,
    check,
    gossip,
    hasFullDisk,
    roster,
    wakeup,
    clocks,
    transport,
    forwarding,
    host,
    log,
    system,
    view,
    reconciler,
    connections: new PeerConnections({ log, transport, wakeup }),
    gossipKeys,
    upgrade,
    housekeeper,
    diskBudget,
    onProblem,
    outcomeOfOverdue,
    liveness,
    isRemoved,
    isFull: (node) => isDiskFull(gossip.member(node)),
  };
}

/** The other nodes in `default` and `system`. A member that was just repaired knows none. */
export function otherNodesOf(log: ReplicatedLog, { opened }: SystemGroup): readonly string[] {
  const groups = opened === undefined ? [log] : [log, opened];
  const members = groups.flatMap(({ member }) => [...membersOf(member.status.configuration.configuration)]);
  return [...new Set(members.map(nodeOf))].filter((node) => node !== nodeOf(log.member.self));
}

/** Asks a node for its time. */
async function timeOf(
  node: string,
  target: string | undefined,
  self: peerV1.Handshake,
  dialer: Dialer,
): Promise<number> {
  if (target === undefined) throw new Error(`the address of node "${node}" is unknown`);
  const { handshake, timeMs } = await identify({ target, self, timeoutMs: proveMs }, dialer);
  checkHandshake(handshake, { self, principal: { kind: 'node', cluster: '', nodeId: node } });
  if (timeMs === undefined) throw new Error(`node "${node}" did not tell its time`);
  return Number(timeMs);
}

/** Makes a handshake with a node. Rejects if its certificate belongs to another node. */
async function proved(
  node: string,
  target: string,
  self: peerV1.Handshake,
  { peers, network = grpcNetwork }: NodeComponents,
) {
  const peer = await peers.ofNode(node);
  try {
    const dialer = { credentials: peer.credentials, newChannel: network.newChannel };
    const { handshake: theirs } = await identify({ target, self, timeoutMs: proveMs }, dialer);
    checkHandshake(theirs, { self, principal: { kind: 'node', cluster: '', nodeId: node } });
    return theirs;
  } finally {
    peer.close();
  }
}

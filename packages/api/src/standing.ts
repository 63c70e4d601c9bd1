/** The state of a voter, as gossip reports it. */
export interface VoterStanding {
  readonly nodeId: string;
  readonly health: 'alive' | 'suspect' | 'failed' | 'left' | 'unknown';
  /** Its disk is full. */
  readonly isDiskFull?: boolean;
  /** Its node runs with another data directory, so this voter does not return. */
  readonly isDataLost?: boolean;
}

/** A state of a node that an operator must know about. */
export interface NodeAlarm {
  readonly nodeId: string;
  readonly kind: string;
  readonly message: string;
  /** Whether the cluster still counts as healthy. */
  readonly isWarning: boolean;
}

/** The kinds of alarms during which the failure of a single node may stop appends. */
export const replicationAlarms = { noLink: 'no-link', outOfSync: 'out-of-sync' } as const;

/** The health of a cluster, and how many failures it tolerates. */
export interface Standing {
  readonly voters: number;
  readonly votersUp: number;
  /** Number of voters that must run: a majority. */
  readonly quorum: number;
  /**
   * Number of running voters that may fail, one after the other, before appends stop. Negative:
   * appends have stopped, until this number of voters is back. At most 0 while a replica of a
   * running node is not in sync, or a link between nodes is down.
   */
  readonly mayBeLost: number;
  /** Nodes whose disks are full. */
  readonly fullDisks: readonly string[];
  /** Whether appends are refused with `NO_SPACE`. */
  readonly isRefusingAppends: boolean;
  /** Number of voters that the cluster lacks. */
  readonly votersMissing: number;
  /**
   * There is a leader, no voter is missing or down, all replicas are in sync, no disk is full, no
   * log is at risk, and all alarms are warnings.
   */
  readonly isWell: boolean;
  /** The summary for people. */
  readonly sentence: string;
}

export interface StandingInit {
  /** The voters of the current configuration. */
  readonly voters: readonly VoterStanding[];
  /** Empty if there is none. */
  readonly leaderId: string;
  /** Id of the node that reports this state, if it was removed from the cluster. */
  readonly removedId?: string | undefined;
  /** Number of voters that the cluster should have; 0 while it is being created. */
  readonly votersWanted: number;
  /** Running nodes that do not vote. They become voters where some are missing. */
  readonly learners?: readonly string[];
  /**
   * All voters and learners, only while the voters are changing. An election then needs a majority
   * of the previous voters too (Raft paper, §6), and servers do not report who these are.
   */
  readonly changing?: readonly VoterStanding[] | undefined;
  /** Running nodes that have not caught up since their start. */
  readonly catchingUp?: readonly string[];
  /** Learners that gossip sees alive, but that do not answer. They may vote for other logs. */
  readonly silent?: readonly string[];
  readonly alarms?: readonly NodeAlarm[];
  /** Running nodes that have a voter which is not in sync with its leader. */
  readonly outOfSync?: readonly string[];
  /** Number of logs whose nodes are up, but whose replicas no leader has reported on. */
  readonly unconfirmed?: number;
  /** Running nodes on which some replicas fail repeatedly. */
  readonly failing?: readonly string[];
  /** Whether the leader refuses appends for lack of disk space. */
  readonly isRefusingAppends?: boolean;
  /** The cluster's key-value store, which has the catalog of logs. */
  readonly store?: { readonly leaderId: string; readonly voters: number; readonly votersUp: number } | undefined;
  /**
   * Number of logs besides `default`, and of those that accept no appends: now, or if one more node
   * fails. `underReplicated`: those with fewer replicas than they should have.
   */
  readonly logs?:
    | { readonly logs: number; readonly stopped: number; readonly fragile: number; readonly underReplicated?: number }
    | undefined;
  /** Whether `logs` is missing or outdated, although the cluster has a catalog. */
  readonly areLogsUnknown?: boolean;
  /** Whether a higher protocol number waits for an operator. The cluster is healthy meanwhile. */
  readonly isUpgradePending?: boolean;
}

export function standingOf(init: StandingInit): Standing {
  const {
    voters,
    leaderId,
    removedId,
    votersWanted,
    learners = [],
    changing = [],
    catchingUp = [],
    failing = [],
    silent = [],
    alarms = [],
    logs,
  } = init;
  const atRisk = [...aboutLogs(logs), ...aboutFailing(failing), ...silent.map((node) => `${node} does not answer.`)];
  const down = voters.filter(({ health }) => health !== 'alive');
  const [all, up] = [voters.length, voters.length - down.length];
  const quorum = Math.floor(all / 2) + 1;
  const impaired = aboutReplication(init);
  const isImpaired = impaired.length > 0 || alarms.some(isAboutReplication);
  const hasBrokenLinks = alarms.some(({ kind }) => kind === replicationAlarms.noLink);
  const mayBeLost = isImpaired ? Math.min(up - quorum, 0) : up - quorum;
  const votersMissing = Math.max(votersWanted - all, 0);
  const hasLeader = leaderId !== '';
  const fullDisks = voters.filter(({ isDiskFull }) => isDiskFull === true).map(({ nodeId }) => nodeId);
  const withSpace = voters.filter(({ health, isDiskFull }) => health === 'alive' && isDiskFull !== true).length;
  // A leader with space learns only from an append that the disks of its followers are full.
  const isRefusingAppends = init.isRefusingAppends === true || (up >= quorum && withSpace < quorum);
  const isFull = fullDisks.length > 0 || isRefusingAppends;
  const lost = voters.filter(({ isDataLost }) => isDataLost === true).length;
  const state =
    all === 0
      ? 'This node has not joined the cluster yet: another node may know more.'
      : isFull
        ? `${runningOf(voters, down)}. ${aboutSpace(fullDisks, isRefusingAppends)}`
        : `${runningOf(voters, down)}: ${outlook({ hasLeader, all, up, quorum, lost, changing, isImpaired, hasBrokenLinks })}.`;
  // The sentence about the nodes says enough while one of them is missing or down.
  const catalog = votersMissing > 0 || down.length > 0 ? [] : aboutCatalog(init);
  const missing = all === 0 ? [] : aboutMissing(votersMissing, votersWanted, learners);
  const behind = catchingUp.length === 0 ? [] : [`Stop no other node yet: ${catchingUp.join(' and ')} must catch up.`];
  return {
    voters: all,
    votersUp: up,
    quorum,
    mayBeLost,
    votersMissing,
    fullDisks,
    isRefusingAppends,
    isWell:
      hasLeader &&
      down.length === 0 &&
      votersWanted > 0 &&
      votersMissing === 0 &&
      !isFull &&
      !isImpaired &&
      catchingUp.length === 0 &&
      catalog.length === 0 &&
      atRisk.length === 0 &&
      alarms.every(({ isWarning }) => isWarning),
    sentence:
      removedId !== undefined && !hasLeader
        ? `${removedId} was removed from the cluster, so it does not know the current state: ask another node.`
        : [
            state,
            ...missing,
            ...behind,
            ...catalog,
            ...impaired,
            ...atRisk,
            ...aboutAlarms(alarms),
            ...(init.isUpgradePending ? ['The upgrade waits for `commitlog cluster finalize`.'] : []),
          ].join(' '),
  };
}

function aboutMissing(missing: number, wanted: number, learners: readonly string[]): string[] {
  if (wanted === 0) return ['The cluster is being created.'];
  if (missing === 0) return [];
  const toStart = missing - learners.length;
  if (toStart > 0) {
    const nodes = toStart === 1 ? 'node' : 'nodes';
    return [`The cluster needs ${wanted} voters: start ${toStart} more ${nodes} with --join.`];
  }
  const next = learners.slice(0, missing);
  return [`The cluster needs ${wanted} voters: ${next.join(' and ')} will vote after copying the log.`];
}

function isAboutReplication({ kind }: NodeAlarm): boolean {
  return kind === replicationAlarms.noLink || kind === replicationAlarms.outOfSync;
}

function aboutReplication({ outOfSync = [], unconfirmed = 0 }: StandingInit): string[] {
  const logs = `${unconfirmed.toLocaleString('en-US')} ${unconfirmed === 1 ? 'log' : 'logs'}`;
  return [
    ...(outOfSync.length > 0 ? [`Replicas on ${outOfSync.join(' and ')} are not in sync.`] : []),
    ...(unconfirmed > 0 ? [`No leader has confirmed the replicas of ${logs}.`] : []),
  ];
}

function aboutFailing(nodes: readonly string[]): string[] {
  if (nodes.length === 0) return [];
  return [`Stop no other node: some replicas on ${nodes.join(' and ')} keep failing. The node's log names the cause.`];
}

/** Nodes with the same message share a sentence, as when their certificates expire together. */
function aboutAlarms(alarms: readonly NodeAlarm[]): string[] {
  const sentences = alarms.map(({ message, isWarning }) => {
    const same = alarms.filter((other) => other.message === message && other.isWarning === isWarning);
    const nodes = same.map(({ nodeId }) => nodeId).join(', ');
    return `${isWarning ? 'Warning' : 'Alarm'} of ${nodes}: ${message}${message.endsWith('.') ? '' : '.'}`;
  });
  return [...new Set(sentences)];
}

function aboutCatalog({ store, votersWanted: wanted, areLogsUnknown }: StandingInit): string[] {
  const unknown = areLogsUnknown
    ? ['The state of the logs is unknown: this node has no current copy of the catalog.']
    : [];
  if (store === undefined) return unknown;
  if (store.leaderId === '') return ['The catalog of logs has no leader: logs cannot be created or changed.'];
  const up = Math.min(store.voters, store.votersUp);
  return up >= wanted ? unknown : [`The catalog of logs has ${up} of ${wanted} voters: the others are copying it.`];
}

function aboutLogs(
  { logs, stopped, fragile, underReplicated = 0 }: StandingInit['logs'] = { logs: 0, stopped: 0, fragile: 0 },
): string[] {
  const of = (count: number): string =>
    `${count.toLocaleString('en-US')} of ${logs.toLocaleString('en-US')} ${logs === 1 ? 'log' : 'logs'}`;
  return [
    ...(stopped > 0
      ? [
          `${of(stopped)} cannot take appends: most of their replicas are down or not in sync. If their disks are lost, use \`commitlog log recover NAME\`.`,
        ]
      : []),
    ...(fragile > 0 ? [`${of(fragile)} ${fragile === 1 ? 'is' : 'are'} one failure away from stopping.`] : []),
    ...(underReplicated > 0
      ? [`Stop no node: ${of(underReplicated)} ${underReplicated === 1 ? 'has' : 'have'} too few replicas.`]
      : []),
  ];
}

function aboutSpace(fullDisks: readonly string[], isRefusingAppends: boolean): string {
  const whose = fullDisks.length === 0 ? 'The disks of a quorum are full' : `No disk space on ${fullDisks.join(', ')}`;
  const effect = isRefusingAppends ? 'appends are refused, reads go on' : 'appends go on with the other nodes';
  return `${whose}: ${effect}. Free some space, or remove old records: with \`commitlog log compact NAME\` from a compacted log, and with \`commitlog log trim NAME --before OFFSET\` from others.`;
}

function runningOf(voters: readonly VoterStanding[], down: readonly VoterStanding[]): string {
  const all = voters.length;
  if (down.length === 0) {
    if (all === 1) return 'The only voter is up';
    return all === 2 ? 'Both voters are up' : `All ${all} voters are up`;
  }
  const names = down.map(
    ({ nodeId, health, isDataLost }) =>
      `${nodeId} ${isDataLost === true ? 'has lost its data' : `is ${wordOf(health)}`}`,
  );
  return `${all - down.length} of ${all} voters ${all - down.length === 1 ? 'is' : 'are'} up (${names.join(', ')})`;
}

function wordOf(health: VoterStanding['health']): string {
  switch (health) {
    case 'alive':
      return 'up';
    case 'suspect':
      return 'suspected';
    case 'failed':
      return 'down';
    case 'left':
      return 'stopped';
    case 'unknown':
      return 'unseen';
  }
}

interface Outlook {
  readonly hasLeader: boolean;
  readonly all: number;
  readonly up: number;
  readonly quorum: number;
  /** Number of voters that do not return. */
  readonly lost: number;
  readonly changing: readonly VoterStanding[];
  readonly isImpaired: boolean;
  readonly hasBrokenLinks: boolean;
}

function outlook({ hasLeader, all, up, quorum, lost, changing, isImpaired, hasBrokenLinks }: Outlook): string {
  const mayBeLost = up - quorum;
  if (all - lost < quorum) {
    return 'the data of a majority is lost, so acknowledged records may be missing, and the cluster cannot continue. Create a new one with `commitlog restore SOURCE DIR --node-id ID`';
  }
  if (mayBeLost < 0) {
    return `${-mayBeLost} more must come back before appends go on (${quorum} of ${all} must run); what is committed can be read`;
  }
  if (!hasLeader && hasBrokenLinks) {
    return 'this node knows no leader, so appends through it wait. It may be cut off from one: ask another node';
  }
  if (!hasLeader) return aboutElection(changing.filter(({ health }) => health !== 'alive'));
  if (all === 1) return 'appends stop if it fails';
  if (isImpaired && mayBeLost > 0) return 'replication is impaired, so appends may stop if a node fails';
  const isWhole = up === all;
  if (mayBeLost > 1) return `appends go on if ${mayBeLost} ${isWhole ? 'of them' : 'more'} fail`;
  return `appends ${mayBeLost === 1 ? 'go on' : 'stop'} if one ${isWhole ? 'of them' : 'more'} fails`;
}

/** @param down the members that may be missing from a majority of the previous voters */
function aboutElection(down: readonly VoterStanding[]): string {
  if (down.length === 0) return 'a leader is being elected, and appends wait for it';
  const lost = down.filter(({ isDataLost }) => isDataLost).map(({ nodeId }) => nodeId);
  const stopped = down.filter(({ isDataLost }) => !isDataLost).map(({ nodeId }) => nodeId);
  const parts = [
    'there is no leader, and appends wait. During a change of voters, an election also needs a majority of the previous voters',
  ];
  if (stopped.length > 0) parts.push(`If no leader is elected, start ${stopped.join(' and ')}`);
  if (lost.length > 0) {
    parts.push(
      `If that majority needs the lost data of ${lost.join(' and ')}, no leader can be elected: create a new cluster with \`commitlog restore SOURCE DIR --node-id ID\``,
    );
  }
  return parts.join('. ');
}

/** What the comparison with the releases lets pass, and why. */

/**
 * Types whose values only Commitlog makes. Users read them, or pass them back, so they may gain
 * required members. Every other type counts as one that users supply.
 */
export const onlyWeImplement: readonly string[] = [
  // The SDK's objects.
  'Commitlog',
  'Consumer',
  'Groups',
  'Logs',
  'PartitionedLog',
  'PartitionedProducer',
  'Producer',
  'Reading',
  'Table',
  'TestCluster',
  'TestServer',
  // Results.
  'ActionResults',
  'AppendResult',
  'CoreStatus',
  'MemberStatus',
  'ResolvedConfiguration',
  'RestoredDirectory',
  'Token',
  // A server makes it for each call.
  'CallContext',
  // `resolveConfiguration` makes it, with a value for every setting.
  'Configuration',
];

/** A change that programs for some releases notice, because it serves those for an older one. */
export interface Unserved {
  readonly commits: readonly string[];
  /** As the check prints them. */
  readonly breaks: readonly string[];
  readonly why: string;
}

const optional = (type: string, ...members: readonly string[]): string[] =>
  members.map((member) => `${type}.${member}: is now optional`);

/**
 * Where two releases contradict each other, the older one wins. The release notes list these, too.
 */
export const unserved: readonly Unserved[] = [
  {
    commits: ['e5a0065e'],
    breaks: ['GroupCoordinator.requireOwner: was IndexedLog, is string'],
    why: '2df7f95f returns the name. `requireOwnedLog` returns the log.',
  },
  {
    commits: ['2df7f95f', 'e5a0065e'],
    breaks: optional('Log', 'rest', 'seal'),
    why: 'A log for 801d7c4 lacks them. `openLog` returns a `CompleteLog`, which has them.',
  },
  {
    commits: ['e5a0065e'],
    breaks: [...optional('Log', 'sizeOf'), ...optional('ReadOnlyLog', 'start')],
    why: 'A log for 2df7f95f lacks them. `openLog` returns a `CompleteLog`, and `readLog` a `FoundLog`.',
  },
  {
    commits: ['2df7f95f', 'e5a0065e'],
    breaks: optional('Limits', 'largeMessagesBytesMax'),
    why: 'Limits for 801d7c4 lack it. `limitsDefault` is a `Required<Limits>`.',
  },
  {
    commits: ['e5a0065e'],
    breaks: optional('Limits', 'pingTimeoutMs'),
    why: 'Limits for 2df7f95f lack it. `limitsDefault` is a `Required<Limits>`.',
  },
  {
    commits: ['2df7f95f', 'e5a0065e'],
    breaks: [
      ...optional('GetClusterStatusResponse', 'isCatchingUp', 'isDiskFull', 'isRefusingAppends', 'store'),
      ...optional('GetClusterStatusResponse', 'unavailableReplicas', 'upgradeHeldBackBy'),
      ...optional('Member', 'isDataLost'),
      ...optional('RemoveMemberResponse', 'examples', 'onlyCopies'),
    ],
    why: 'Messages for 801d7c4 lack them. Clients return the types `Decoded…`, which have them.',
  },
  {
    commits: ['e5a0065e'],
    breaks: [
      ...optional('CreateTokenRequest', 'groups'),
      ...optional('CreateTokenResponse', 'logs'),
      ...optional('DescribeGroupResponse', 'subscriptions'),
      ...optional('GetClusterStatusResponse', 'alarms'),
      ...optional('GetLogsHealthResponse', 'isOutdated', 'underReplicated'),
    ],
    why: 'Messages for 2df7f95f lack them. Clients return the types `Decoded…`, which have them.',
  },
];

import { nodeOf, type RaftGroup } from '@commitlog/raft';
import type { Alarm } from '../alarms.js';
import type { NamedLog } from '../members/clock-alarms.js';
import type { NodeLiveness } from '../members/node-liveness.js';
import { systemId } from '../system/system-group.js';

export interface ThrottleAlarmsComponents {
  /** The groups on this node that are awake. A group stays awake while a follower is behind. */
  readonly groups: Iterable<Pick<RaftGroup, 'id' | 'sync'>>;
  /** The logs on this node. Called only while a group is throttled, because there may be many. */
  readonly logs: () => Iterable<NamedLog>;
  readonly liveness: Pick<NodeLiveness, 'isRunning'>;
}

/** Maximum number of logs that a message names. */
const namedMax = 3;

/** Warns of each follower that throttles appends to logs which this node leads. */
export function throttleAlarms({ groups, logs, liveness }: ThrottleAlarmsComponents): Alarm[] {
  const throttledBy = new Map<string, Set<string>>();
  for (const { id, sync } of groups) {
    for (const { member, isThrottling } of sync) {
      const node = nodeOf(member);
      if (!isThrottling || !liveness.isRunning(node)) continue;
      throttledBy.set(node, (throttledBy.get(node) ?? new Set<string>()).add(id));
    }
  }
  return [...throttledBy.keys()].sort().flatMap((node): Alarm[] => {
    const ids = throttledBy.get(node)!;
    const names = namesIn(ids, logs());
    const subjects = [
      ...(names.length > 0 ? [logsText(names)] : []),
      ...(ids.has(systemId) ? ['the system group'] : []),
    ];
    // The logs were deleted meanwhile.
    if (subjects.length === 0) return [];
    const message = `It throttles appends to ${subjects.join(' and ')}, because the follower ${node} cannot keep up. Check the network, disk and CPU of ${node}. To let it fall behind instead, set raft.wait-for-followers to false on all nodes.`;
    return [{ kind: 'slow-follower', message, isWarning: true }];
  });
}

/** The logs in these groups. Thousands of small logs share one, so those in use come first. */
function namesIn(groupIds: ReadonlySet<string>, logs: Iterable<NamedLog>): string[] {
  const found: { readonly name: string; readonly appendedMs: number }[] = [];
  for (const [{ name }, log] of logs) {
    if (groupIds.has(log.member.id)) found.push({ name, appendedMs: log.describe().lastAppendTimeMs ?? 0 });
  }
  return found.sort((one, other) => other.appendedMs - one.appendedMs).map(({ name }) => name);
}

function logsText(names: readonly string[]): string {
  const named = names.slice(0, namedMax).map((name) => `"${name}"`);
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  return `the ${names.length === 1 ? 'log' : 'logs'} ${named.sort().join(', ')}${more}`;
}

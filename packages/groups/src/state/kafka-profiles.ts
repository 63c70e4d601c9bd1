/* The rules for the profiles of members whose partitions the coordinator assigns. */
import { requireCompatible } from './classic-members.js';
import { GroupRefusal, isClassic, type MemberHeartbeat, memberEpochs, type Profile } from './kafka-protocol.js';

/** The assignors of the usual clients. Their assignments contain nothing but partitions. */
const plainAssignors = new Set(['range', 'roundrobin', 'sticky', 'cooperative-sticky', 'RoundRobinAssigner']);

/** @throws GroupRefusal unless the coordinator can assign partitions to this classic member */
export function requireAssignable({ protocolType, protocols: [first] }: Profile): void {
  if (protocolType === 'consumer' && plainAssignors.has(first?.name ?? '')) return;
  const message = `a classic member with the assignor ${JSON.stringify(first?.name.slice(0, 64))} cannot share a group with members that have group.protocol=consumer: stop all members before you change the protocol, or use another group`;
  throw new GroupRefusal('INCONSISTENT_GROUP_PROTOCOL', message);
}

/** @throws GroupRefusal unless a classic member can join, also for a return to its protocol */
export function requireClassicFit(profile: Profile, others: readonly Profile[]): void {
  requireAssignable(profile);
  requireCompatible(profile, others.filter(isClassic));
}

/** A heartbeat leaves out what has not changed. */
export function profileAfter(request: MemberHeartbeat, known: Profile | undefined): Profile {
  const before = request.epoch === memberEpochs.joining ? undefined : known;
  const { instanceId = known?.instanceId, topics = before?.topics ?? [], assignor = before?.assignor } = request;
  const { rebalanceTimeoutMs = before?.rebalanceTimeoutMs ?? 0, sender, matches } = request;
  const pattern = (request.pattern ?? before?.pattern) || undefined;
  const matchedBefore = pattern === before?.pattern ? before?.matched : undefined;
  const matched = matches?.pattern === pattern ? matches?.topics : matchedBefore;
  const { sessionTimeoutMs, clientId, host, subject } = sender;
  return {
    ...{ instanceId, sessionTimeoutMs, rebalanceTimeoutMs, protocolType: 'consumer', protocols: [], topics },
    ...{ clientId, host, subject, assignor, pattern, matched },
  };
}

/** Compares profiles, or their parts. A field that is `undefined` equals an absent one. */
export function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (!isObject(one) || !isObject(other)) return false;
  return [...new Set([...Object.keys(one), ...Object.keys(other)])].every((key) => isSame(one[key], other[key]));
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

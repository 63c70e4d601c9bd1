import { types } from 'node:util';
import {
  decodeConfiguration,
  type Entry,
  type EntryFormat,
  isSnapshotPart,
  type Message,
  plainFormat,
  type RaftCore,
  type SnapshotMeta,
} from '../core/index.js';

/*
 * Messages from peers are checked here, once, before they have any effect. In the core an
 * impossible message would violate an invariant, so one faulty peer could stop the members that it
 * talks to.
 */

type Check = (value: unknown) => boolean;

const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isString: Check = (value) => typeof value === 'string';
const isText: Check = (value) => isString(value) && value !== '';
const isMaybeCount: Check = (value) => value === undefined || isCount(value);
const isFlag: Check = (value) => typeof value === 'boolean';
const isMaybeFlag: Check = (value) => value === undefined || isFlag(value);
const isBytes: Check = (value) => value instanceof Uint8Array || types.isUint8Array(value);

/** Whether a value has the form of a member id: a node id, `@`, and a storage id. */
export function isMemberId(value: unknown): boolean {
  if (typeof value !== 'string') return false;
  const at = value.lastIndexOf('@');
  return at > 0 && at < value.length - 1;
}

// `every` skips the holes of a sparse array, so copy it first.
const isMembers: Check = (value) => Array.isArray(value) && Array.from(value).every(isMemberId);

const isConfiguration: Check = (value) =>
  isObject(value) &&
  isMembers(value.voters) &&
  (value.voters as readonly unknown[]).length > 0 &&
  isMembers(value.outgoing) &&
  isMembers(value.learners);

const isSnapshot: Check = (value) =>
  isObject(value) &&
  isText(value.id) &&
  isCount(value.index) &&
  isCount(value.term) &&
  isCount(value.configurationIndex) &&
  (value.configurationIndex as number) <= (value.index as number) &&
  isConfiguration(value.configuration);

const isEntries: Check = (value) => Array.isArray(value) && Array.from(value).every(isEntry);

const snapshotPart: readonly (readonly [string, Check])[] = [
  ['snapshot', isSnapshot],
  ['offset', isCount],
  ['data', isBytes],
  ['isLast', isFlag],
];

/** The fields of each kind of message, without the header. */
const fields: { readonly [Kind in Message['kind']]: readonly (readonly [string, Check])[] } = {
  'request-pre-vote': [
    ['lastIndex', isCount],
    ['lastTerm', isCount],
  ],
  'pre-vote-granted': [],
  'pre-vote-refused': [['askedTerm', isCount]],
  'request-vote': [
    ['lastIndex', isCount],
    ['lastTerm', isCount],
    ['isTransfer', isFlag],
  ],
  'vote-granted': [],
  'vote-refused': [],
  append: [
    ['prevIndex', isCount],
    ['prevTerm', isCount],
    ['prevStamp', isMaybeCount],
    ['commit', isCount],
    ['entries', isEntries],
  ],
  'append-accepted': [
    ['match', isCount],
    ['permit', isMaybeCount],
  ],
  'append-rejected': [
    ['rejected', isCount],
    ['hintIndex', isCount],
    ['hintTerm', isCount],
  ],
  'commit-notice': [['commit', isCount]],
  heartbeat: [
    ['round', isCount],
    ['commit', isCount],
  ],
  'heartbeat-ack': [
    ['round', isCount],
    ['permit', isMaybeCount],
    ['hasLostEntries', isMaybeFlag],
  ],
  sleep: [
    ['permit', isCount],
    ['index', isCount],
  ],
  'stale-term': [],
  'timeout-now': [],
  'snapshot-chunk': snapshotPart,
  'snapshot-wants': [
    ['snapshotId', isText],
    ['offset', isCount],
  ],
  'read-request': [['request', isCount]],
  'read-answer': [
    ['request', isCount],
    ['index', isCount],
  ],
  fetch: [
    ['first', isCount],
    ['last', isCount],
    ['snapshotId', isString],
    ['offset', isCount],
  ],
  fetched: [
    ['commit', isCount],
    ['entries', isEntries],
  ],
  'fetched-snapshot': snapshotPart,
};

/**
 * Says why no member with this entry format can have sent this message, or returns null if one can.
 */
export function messageProblem(message: unknown, format: EntryFormat = plainFormat): string | null {
  if (!isObject(message)) return `a message must be an object, got ${message === null ? 'null' : typeof message}`;
  const { kind } = message;
  if (typeof kind !== 'string' || !Object.hasOwn(fields, kind)) return `unknown kind of message "${String(kind)}"`;
  const wrong =
    wrongIn(message, header) ??
    wrongIn(message, fields[kind as Message['kind']]) ??
    wrongOrder(message as unknown as Message) ??
    wrongBytes(message as unknown as Message, format);
  return wrong === null ? null : `${kind}: ${wrong}`;
}

/** Says why no node can have sent this heartbeat, or returns null if one can. */
export function heartbeatProblem(heartbeat: unknown): string | null {
  if (!isObject(heartbeat)) return 'a heartbeat of a node must be an object';
  const wrong = wrongIn(heartbeat, nodeHeartbeat);
  return wrong === null ? null : `heartbeat of a node: ${wrong}`;
}

/** More elections than any member can miss between two messages of the cluster. */
const termsMissedMax = 2 ** 32;

/**
 * Says why the message's claim is impossible, or returns null. No member can have more of a
 * leader's log than exists. A term increases by one per election, so a far higher one would only
 * use up the remaining terms.
 */
export function falseClaim(message: Message, core: RaftCore): string | null {
  if (message.term > core.term + termsMissedMax)
    return `${message.kind}: no election ever reached term ${message.term}`;
  if (message.kind === 'fetched-snapshot') return otherThanCommitted(message.snapshot, core);
  if (message.kind !== 'append-accepted' || !core.isLeader || message.term !== core.term) return null;
  const isPastEnd = message.match > core.commitIndex && core.termAt(message.match) === undefined;
  return isPastEnd ? `append-accepted: entry ${message.match} was never sent` : null;
}

/** At a committed index, all logs and snapshots have the same term. */
function otherThanCommitted({ index, term }: SnapshotMeta, core: RaftCore): string | null {
  if (index > core.commitIndex) return null;
  const known = core.termAt(index);
  const isOther = known !== undefined && known !== term;
  return isOther ? `the snapshot has term ${term} at index ${index}, where term ${known} is committed` : null;
}

const nodeHeartbeat: readonly (readonly [string, Check])[] = [
  ['start', isCount],
  ['round', isCount],
  ['heardStart', isCount],
  ['heardRound', isCount],
  ['left', (value) => Array.isArray(value) && Array.from(value).every(isString)],
  ['isAnswer', isFlag],
];

const header: readonly (readonly [string, Check])[] = [
  ['id', isCount],
  ['from', isMemberId],
  ['to', isMemberId],
  ['term', isCount],
];

function wrongIn(
  message: Readonly<Record<string, unknown>>,
  checks: readonly (readonly [string, Check])[],
): string | null {
  for (const [name, check] of checks) if (!check(message[name])) return `the field "${name}" is missing or invalid`;
  return null;
}

/** Entries must be consecutive, and their terms must not exceed the term of the sending leader. */
function wrongOrder(message: Message): string | null {
  if (isSnapshotPart(message) && message.snapshot.term > message.term)
    return "the snapshot's term is above the sender's";
  if (message.kind !== 'append' && message.kind !== 'fetched') return null;
  let [index, term] = message.kind === 'append' ? [message.prevIndex, message.prevTerm] : [null, 0];
  for (const entry of message.entries) {
    if (index !== null && entry.index !== index + 1) return `entry ${entry.index} comes after ${index}`;
    if (entry.term < term) return `entry ${entry.index} of term ${entry.term} comes after term ${term}`;
    if (message.kind === 'append' && entry.term > message.term)
      return `the term of entry ${entry.index} is above the leader's`;
    index = entry.index;
    term = entry.term;
  }
  return null;
}

function isEntry(value: unknown): boolean {
  if (!isObject(value)) return false;
  const { index, term, type, data } = value as unknown as Entry;
  if (!isCount(index) || !isCount(term) || index === 0 || term === 0 || !isBytes(data)) return false;
  return type === 'data' || type === 'noop' || type === 'configuration';
}

/** Each entry must be in the group's format, and a configuration must name members. */
function wrongBytes(message: Message, format: EntryFormat): string | null {
  if (message.kind !== 'append' && message.kind !== 'fetched') return null;
  for (const entry of message.entries) {
    try {
      const payload = format.payloadOf(entry);
      if (entry.type === 'configuration' && !isConfiguration(decodeConfiguration(payload)))
        throw new TypeError('no members');
    } catch (error) {
      return `entry ${entry.index} is not a valid ${entry.type} entry: ${error instanceof Error ? error.message : String(error)}`;
    }
  }
  return null;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

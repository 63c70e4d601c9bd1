import { expect, test } from 'vitest';
import { membersIn, withLaterMembersOptional } from '../scripts/later-members.js';
import { limitsOf, serverOptions } from '../src/grpc/limits.js';
import { adminV1, groupsV1, type Limits, limitsDefault, logsV1 } from '../src/index.js';

// The type annotations are part of these tests: programs of earlier releases must still compile.

test('encodes a request without the fields of later releases', () => {
  const request: logsV1.CreateTokenRequest = { logs: ['orders'], actions: ['consume'], ttlMs: 1000n };
  const decoded = logsV1.CreateTokenRequest.decode(logsV1.CreateTokenRequest.encode(request).finish());
  const groups: string[] = decoded.groups;
  expect(groups).toEqual([]);
  expect(decoded).toMatchObject(request);
});

test.each([
  [
    'GetClusterStatusResponse',
    adminV1.GetClusterStatusResponse,
    ['upgradeHeldBackBy', 'isDiskFull', 'isRefusingAppends', 'store', 'isCatchingUp', 'unavailableReplicas', 'alarms'],
  ],
  ['Member', adminV1.Member, ['isDataLost']],
  ['RemoveMemberResponse', adminV1.RemoveMemberResponse, ['onlyCopies', 'examples']],
  ['GetLogsHealthResponse', adminV1.GetLogsHealthResponse, ['underReplicated', 'isOutdated']],
  ['DescribeGroupResponse', groupsV1.DescribeGroupResponse, ['subscriptions']],
  ['CreateTokenResponse', logsV1.CreateTokenResponse, ['logs']],
])('encodes the later fields that a %s lacks as their defaults', (_, codec, later) => {
  const earlier = Object.fromEntries(
    Object.entries(codec.decode(new Uint8Array(0))).filter(([field]) => !later.includes(field)),
  );
  expect(codec.encode(earlier as never).finish()).toHaveLength(0);
});

test('accepts limits without the ping timeout', () => {
  const { pingTimeoutMs, ...earlier } = limitsDefault;
  const limits: Limits = earlier;
  expect(serverOptions(limitsOf(limits))['grpc.keepalive_timeout_ms']).toBe(pingTimeoutMs);
});

const inner = (fields: string): string => `export interface Inner {
  id: string;${fields}
}
function createBaseInner(): Inner {
  return { id: "", tags: [] };
}
export const Inner: MessageFns<Inner> = {
  encode(message: Inner, writer: BinaryWriter): BinaryWriter {
    for (const v of message.tags) {}
  },
};
`;
const outer = `import { Inner } from "./inner.js";
export interface Outer {
  inner: Inner | undefined;
}
function createBaseOuter(): Outer {
  return { inner: undefined };
}
`;
const sourcesWith = (fields: string) => new Map(Object.entries({ 'a/inner.ts': inner(fields), 'a/outer.ts': outer }));
const now = sourcesWith('\n  tags: string[];');

test('makes a new field of a released message optional, also inside another file', () => {
  const rewritten = withLaterMembersOptional(now, membersIn(sourcesWith('')));
  expect(rewritten.get('a/inner.ts')).toContain('  tags?: string[] | undefined;');
  expect(rewritten.get('a/inner.ts')).toContain('of (message.tags ?? [])');
  expect(rewritten.get('a/outer.ts')).toContain('import { Inner, type DecodedInner }');
  expect(rewritten.get('a/outer.ts')).toContain('DecodedOuter extends Outer {\n  inner: DecodedInner | undefined;');
});

test('changes no message that is unreleased, or is as in its first release', () => {
  expect(withLaterMembersOptional(now, {})).toEqual(now);
  expect(withLaterMembersOptional(now, membersIn(now))).toEqual(now);
});

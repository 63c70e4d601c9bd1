import type { Http2SecureServer } from 'node:http2';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { ServerCredentials } from '@grpc/grpc-js';
import { beforeEach, describe, expect, it } from 'vitest';
import { Guard } from '../../src/grpc/guard.js';
import { ApiServer, adminV1, type Handlers, logV1, type Refusal } from '../../src/index.js';
import { checkHandshake, forwardedHeaders, membershipV1 } from '../../src/peer.js';
import { type Identity, TestCa } from '../certificates.js';
import {
  drain,
  eventually,
  failureOf,
  logClient,
  openTlsChannel,
  passTime,
  produceRequest,
  type Secured,
  secure,
  serve,
  serveSecured,
  simulateTime,
  TestAuthorizer,
  testAuthenticator,
  until,
} from '../rig.js';

let authorizer: TestAuthorizer;
let secured: Secured;

beforeEach(async () => {
  authorizer = new TestAuthorizer(['alice produce default', 'alice consume default', 'alice produce orders']);
  secured = await serveSecured(authorizer);
});

const clientAs = async (name: string, uri?: string) =>
  secured.as(await secured.ca.issue(name, uri)).client(logV1.LogDefinition);

/** Mutual TLS that passes each socket to a callback during its handshake. */
class SocketCredentials extends ServerCredentials {
  constructor(ca: string, { cert, key }: Identity, onSocket: (socket: TLSSocket) => void) {
    const ALPNCallback = function (this: TLSSocket): string {
      onSocket(this);
      return 'h2';
    };
    super({ requestCert: true, ALPNCallback }, { ca, cert, key });
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other;
  }
}

describe('permissions', () => {
  it('allow a subject what it is granted, on that log', async () => {
    const alice = await clientAs('alice');
    expect(await alice.produce(produceRequest('tea'))).toEqual({ offset: 0n });
    expect(await alice.produce(produceRequest('tea', 'orders'))).toEqual({ offset: 1n });
    const refused = await failureOf(alice.consume({ offset: 0n, log: 'orders' }));
    expect(refused).toMatchObject({ code: 'PERMISSION_DENIED', metadata: { action: 'consume', log: 'orders' } });
  });

  it('refuse a subject without a grant with the same message for existing and missing logs', async () => {
    const bob = await clientAs('bob');
    const [there, notThere] = [
      await failureOf(bob.produce(produceRequest('x', 'orders'))),
      await failureOf(bob.produce(produceRequest('x', 'nowhere'))),
    ];
    expect(there.code).toBe('PERMISSION_DENIED');
    expect(there.message.replace('orders', 'nowhere')).toBe(notThere.message);
  });

  it('refuse every kind of call before its handler runs', async () => {
    const bob = await clientAs('bob');
    const append = bob.append();
    append.write({ log: '', batch: Buffer.from('x'), expectedOffset: undefined }).catch(() => {});
    const calls = [
      bob.consume({ offset: 0n, log: '' }),
      drain(bob.consumeStream({ offset: 0n, log: '' })),
      drain(append),
      bob.openProducer({ log: '', name: '' }),
    ];
    const failures = await Promise.all(calls.map(failureOf));
    expect(failures.map(({ code }) => code)).toEqual(Array(4).fill('PERMISSION_DENIED'));
    const alice = await clientAs('alice');
    expect(await failureOf(alice.consume({ offset: 0n, log: '' }))).toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
  });

  it('allow every subject to list the servers', async () => {
    const bob = await clientAs('bob');
    expect((await bob.getServers({})).servers).toHaveLength(1);
    expect(authorizer.asked).toEqual([]);
  });

  it('refuse a certificate without an identity, and notify the auditor', async () => {
    const unnamed = await clientAs('unnamed');
    const refused = await failureOf(unnamed.getServers({}));
    expect(refused).toMatchObject({ code: 'UNAUTHENTICATED' });
    expect(refused.message).toContain('it has no name');
    expect(secured.refusals).toMatchObject([{ method: '/log.v1.Log/GetServers', why: refused.message }]);
  });

  it('pass the same certificate object for all calls of a connection', async () => {
    const seen: unknown[] = [];
    const authenticate = (certificate: PeerCertificate) => {
      seen.push(certificate);
      return testAuthenticator.authenticate(certificate);
    };
    const security = { authenticator: { authenticate }, authorizer };
    const { ca, as } = await serveSecured(authorizer, {}, { security });
    const identity = await ca.issue('alice');
    const [one, other] = [as(identity), as(identity)].map((channel) => channel.client(logV1.LogDefinition));
    for (const client of [one!, one!]) await client.getServers({});
    const ofOne = new Set(seen.splice(0));
    await other!.getServers({});
    const ofOther = new Set(seen);
    expect([ofOne.size, ofOther.size, new Set([...ofOne, ...ofOther]).size]).toEqual([1, 1, 2]);
    expect([...ofOther]).toEqual([...ofOne]);
  });

  it('refuse a call whose connection closed before the check, and serve the next one', async () => {
    const ca = await TestCa.create();
    let isToBeCut = true;
    const credentials = new SocketCredentials(ca.pem, await ca.issue('server'), (socket) => {
      const { server } = socket as unknown as { server: Http2SecureServer };
      // After the request was read, before other listeners run.
      if (isToBeCut) server.once('session', (session) => session.prependOnceListener('stream', () => socket.destroy()));
    });
    const served: string[] = [];
    const produce = () => ({ offset: BigInt(served.push('tea')) });
    const refusals: Refusal[] = [];
    const security = {
      authenticator: testAuthenticator,
      authorizer,
      onRefused: (refusal: Refusal) => refusals.push(refusal),
    };
    const { target } = await serve({ produce }, {}, { credentials, security });
    const alice = await ca.issue('alice');
    const call = () => openTlsChannel(target, ca, alice).client(logV1.LogDefinition).produce(produceRequest('tea'));
    expect(await failureOf(call())).toMatchObject({ code: 'UNAVAILABLE' });
    expect(served).toEqual([]);
    expect(refusals).toMatchObject([{ why: 'the caller has presented no certificate' }]);
    isToBeCut = false;
    expect(await call()).toEqual({ offset: 1n });
  });

  it('report an exception of the authenticator as a defect, and serve the next call', async () => {
    let isBroken = true;
    const authenticate = (certificate: PeerCertificate) => {
      if (isBroken) throw new Error('a defect');
      return testAuthenticator.authenticate(certificate);
    };
    const security = { authenticator: { authenticate }, authorizer };
    const { ca, as, defects } = await serveSecured(authorizer, {}, { security });
    const alice = as(await ca.issue('alice')).client(logV1.LogDefinition);
    expect(await failureOf(alice.getServers({}))).toMatchObject({ code: 'INTERNAL', metadata: { id: defects[0]!.id } });
    isBroken = false;
    expect((await alice.getServers({})).servers).toHaveLength(1);
  });

  it('audit the denial of a grant that a handler requires, and no other', () => {
    const audited: string[] = [];
    const isAllowed = (_principal: unknown, action: string, log: string): boolean => {
      audited.push(`${action} ${log}`);
      return false;
    };
    const security = {
      authenticator: { authenticate: () => ({ principal: { kind: 'client', subject: 'bob' } as const }) },
      authorizer: { isAllowed, isAnyAllowed: () => false, onChange: () => () => {} },
    };
    const certificate = {} as PeerCertificate;
    const guard = new Guard(security, { method: '', requirement: { kind: 'authenticated' }, peer: '', certificate });
    guard.admitCall();
    expect([guard.mayUse('orders'), guard.mayUse('orders', ['produce'], true)]).toEqual([false, false]);
    expect(audited).toEqual(['produce orders']);
  });

  it('check every message of a stream', async () => {
    const alice = await clientAs('alice');
    const stream = alice.produceStream();
    const responses = stream[Symbol.asyncIterator]();
    await stream.write(produceRequest('tea'));
    expect(await responses.next()).toMatchObject({ value: { offset: 0n } });
    await stream.write(produceRequest('tea', 'secret'));
    expect(await failureOf(responses.next())).toMatchObject({ code: 'PERMISSION_DENIED' });
  });

  it.each(['../etc/passwd', 'a//b', 'a\0b', '..', '.', 'a..b', 'x'.repeat(250), 'ünïcode', ' '])(
    'refuse the log name %j without asking the authorizer',
    async (log) => {
      const alice = await clientAs('alice');
      expect(await failureOf(alice.produce(produceRequest('x', log)))).toMatchObject({ code: 'INVALID_LOG_NAME' });
      expect(authorizer.asked).toEqual([]);
      expect(await alice.produce(produceRequest('tea'))).toEqual({ offset: 0n });
    },
  );
});

describe('a call that a node passes on for a client', () => {
  const metadata = forwardedHeaders({ subject: 'Zoë & Söhne', times: 1 });

  it('belongs to the client, whose permission the first node has checked', async () => {
    const seen: unknown[] = [];
    const produce: Handlers<typeof logV1.LogDefinition>['produce'] = (_, { principal, timesForwarded, mayUse }) => {
      seen.push({ principal, timesForwarded, mayUse: mayUse('orders') });
      return { offset: 7n };
    };
    const { ca, as } = await serveSecured(authorizer, { produce });
    const node = as(await ca.issue('n2', 'spiffe://test/node/n2')).client(logV1.LogDefinition);
    expect(await node.produce(produceRequest('tea', 'orders'), { metadata })).toEqual({ offset: 7n });
    expect(seen).toEqual([{ principal: { kind: 'client', subject: 'Zoë & Söhne' }, timesForwarded: 1, mayUse: true }]);
    expect(authorizer.asked).toEqual([]);
    // Without the header, the node acts for itself.
    expect(await failureOf(node.produce(produceRequest('tea', 'orders')))).toMatchObject({ code: 'PERMISSION_DENIED' });
  });

  it('is refused if it comes from a client', async () => {
    const alice = await clientAs('alice');
    expect(await failureOf(alice.produce(produceRequest('tea'), { metadata }))).toMatchObject({
      code: 'PERMISSION_DENIED',
      message: 'only nodes pass on calls, and "alice" is a client',
    });
    expect(secured.refusals).toHaveLength(1);
  });

  it('is refused if its header is damaged', async () => {
    const alice = await clientAs('alice');
    for (const header of ['1', '0 x', '1 %E0%A4%A']) {
      const settings = { metadata: { 'commitlog-forwarded': header } };
      expect(await failureOf(alice.produce(produceRequest('tea'), settings))).toMatchObject({
        code: 'MALFORMED_MESSAGE',
      });
    }
  });
});

describe('a method for nodes', () => {
  const membership: Handlers<typeof membershipV1.MembershipServiceDefinition> = {
    async gossip(requests, { principal }, responses) {
      const toNodeId = principal.kind === 'node' ? principal.nodeId : '';
      for await (const { content } of requests) {
        const theirs = content?.$case === 'handshake' ? content.value : undefined;
        checkHandshake(theirs, { self: handshake, principal });
        await responses.write({ content: { $case: 'handshake', value: { ...handshake, toNodeId } } });
      }
    },
    identify: () => expect.unreachable(),
    keyring: () => expect.unreachable(),
    leave: () => expect.unreachable(),
  };
  const handshake = {
    protocolMin: 1,
    protocolMax: 1,
    clusterId: 'c',
    nodeId: 'n1',
    storageId: 's1',
    toNodeId: '',
    toStorageId: '',
  };

  const membershipAs = async (name: string, uri?: string) => {
    secured = await secure(authorizer, (server) => server.serve(membershipV1.MembershipServiceDefinition, membership));
    return secured.as(await secured.ca.issue(name, uri)).client(membershipV1.MembershipServiceDefinition);
  };

  it('accepts a node, and passes its id to the handler', async () => {
    const node = await membershipAs('n7', 'spiffe://test/node/n7');
    const stream = node.gossip();
    await stream.write({ content: { $case: 'handshake', value: { ...handshake, nodeId: 'n7' } } });
    stream.end();
    expect(await drain(stream)).toMatchObject([{ content: { value: { nodeId: 'n1', toNodeId: 'n7' } } }]);
  });

  it("refuses a node that claims another node's id, and notifies the auditor", async () => {
    const node = await membershipAs('n7', 'spiffe://test/node/n7');
    const stream = node.gossip();
    await stream.write({ content: { $case: 'handshake', value: { ...handshake, nodeId: 'n2' } } });
    const refused = await failureOf(drain(stream));
    expect(refused).toMatchObject({ code: 'PERMISSION_DENIED' });
    expect(secured.refusals).toMatchObject([{ principal: { kind: 'node', nodeId: 'n7' }, why: refused.message }]);
  });

  it('refuses a client with any grant, and notifies the auditor', async () => {
    authorizer.change(['alice node *']);
    const alice = await membershipAs('alice');
    const stream = alice.gossip();
    stream.write({ content: { $case: 'handshake', value: handshake } }).catch(() => {});
    expect(await failureOf(drain(stream))).toMatchObject({ code: 'PERMISSION_DENIED' });
    expect(secured.refusals).toMatchObject([
      { method: '/commitlog.membership.v1.MembershipService/Gossip', principal: { kind: 'client', subject: 'alice' } },
    ]);
  });
});

describe('after a change of the policy', () => {
  it('a stream without its grant ends at once, and others continue', async () => {
    simulateTime();
    authorizer.change(['alice consume default', 'bob consume default']);
    const [alice, bob] = [await clientAs('alice'), await clientAs('bob')];
    const alices = failureOf(drain(alice.consumeStream({ offset: 0n, log: '' })));
    const bobs = bob.consumeStream({ offset: 0n, log: '' });
    const bobsEnd = failureOf(drain(bobs));
    await eventually(() => secured.server.openCalls === 2, 'both streams are open');
    authorizer.change(['bob consume default']);
    expect(await alices).toMatchObject({ code: 'PERMISSION_DENIED' });
    expect(secured.server.openCalls).toBe(1);
    bobs.cancel();
    expect(await bobsEnd).toMatchObject({ code: 'CANCELLED' });
  });

  it('a stream without its grant ends at once, even if the client does not read', async () => {
    simulateTime();
    authorizer.change(['alice consume default']);
    const value = Buffer.alloc(1_000_000);
    let isOver = false;
    const { server, ca, as } = await serveSecured(authorizer, {
      async consumeStream(_request, { signal }, responses) {
        const response = { record: { value, offset: 0n, term: 0n, type: 0 } };
        try {
          for (;;) await responses.write(response);
        } finally {
          isOver = signal.aborted;
        }
      },
    });
    const stream = as(await ca.issue('alice'))
      .client(logV1.LogDefinition)
      .consumeStream({ offset: 0n, log: '' });
    const reader = stream[Symbol.asyncIterator]();
    await reader.next();
    authorizer.change([]);
    await eventually(() => isOver && server.openCalls === 0, 'the handler has ended');
    await passTime(1000);
    let received = 0;
    const rest = async () => {
      for (;;) {
        if ((await reader.next()).done) return;
        received += 1;
      }
    };
    await failureOf(rest());
    expect(received, 'only messages that were already sent').toBeLessThan(20);
  });

  it('a reader without its grant receives no more messages, even if many others are checked first', async () => {
    const names = Array.from({ length: 30 }, (_, at) => `reader-${at}`);
    const grants = [...names, 'mallory'].map((name) => `${name} consume default`);
    authorizer.change(grants);
    const mallorys: Array<() => Promise<void>> = [];
    const { server, ca, as } = await serveSecured(authorizer, {
      async consumeStream(_request, { principal, signal }, responses) {
        const write = () => responses.write({ record: { value: Buffer.from('x'), offset: 0n, term: 0n, type: 0 } });
        if (principal.kind === 'client' && principal.subject === 'mallory') mallorys.push(write);
        await write();
        await until(signal);
      },
    });
    const readAs = async (name: string) => {
      const client = as(await ca.issue(name)).client(logV1.LogDefinition);
      const reader = client.consumeStream({ offset: 0n, log: '' })[Symbol.asyncIterator]();
      await reader.next();
      return reader;
    };
    for (const name of names) await readAs(name);
    const reader = await readAs('mallory');
    authorizer.decisionMs = 5;
    const since = authorizer.asked.length;
    authorizer.change(grants.slice(0, -1));
    expect(authorizer.asked.length - since, 'the checks take more than one slice').toBeLessThan(30);
    void mallorys[0]!().catch(() => {});
    expect(server.openCalls).toBe(30);
    expect(await failureOf(reader.next())).toMatchObject({ code: 'PERMISSION_DENIED' });
  });

  it('the checks of a handler run in slices, unless it has removed them', async () => {
    authorizer.change(['alice consume default']);
    const checked: boolean[] = [];
    const { ca, as } = await serveSecured(authorizer, {
      async consumeStream(_request, { onPolicyChange, mayUse, signal }, responses) {
        const removals = Array.from({ length: 21 }, () => onPolicyChange!(() => checked.push(mayUse('orders'))));
        removals[0]!();
        await responses.write({ record: undefined });
        await until(signal);
      },
    });
    const alice = as(await ca.issue('alice')).client(logV1.LogDefinition);
    await alice.consumeStream({ offset: 0n, log: '' })[Symbol.asyncIterator]().next();
    authorizer.decisionMs = 2;
    authorizer.change(['alice consume default', 'alice produce orders']);
    expect(checked.length).toBeLessThan(20);
    await eventually(() => checked.length >= 20, 'all checks have run');
    expect(checked).toEqual(Array(20).fill(true));
  });

  it('a stopped server no longer listens to the authorizer', async () => {
    expect(authorizer.listeners.size).toBe(1);
    await secured.server.stop(0);
    expect(authorizer.listeners.size).toBe(0);
  });
});

describe('a method of the cluster', () => {
  it('requires a grant for *', async () => {
    const unused = (): never => {
      throw new Error('unused');
    };
    const names = Object.keys(adminV1.AdminServiceDefinition.methods);
    const handlers = Object.fromEntries(names.map((name) => [name, unused])) as unknown as Handlers<
      typeof adminV1.AdminServiceDefinition
    >;
    const admin: Handlers<typeof adminV1.AdminServiceDefinition> = {
      ...handlers,
      removeMember: () => ({ onlyCopies: 0, examples: [] }),
      trimLog: () => ({ startOffset: 3n }),
    };
    const { ca, as } = await secure(authorizer, (server) => server.serve(adminV1.AdminServiceDefinition, admin));
    authorizer.change(['root admin *', 'keeper admin orders']);
    const adminAs = async (name: string) => as(await ca.issue(name)).client(adminV1.AdminServiceDefinition);
    const [root, keeper] = [await adminAs('root'), await adminAs('keeper')];
    expect(await root.removeMember({ nodeId: 'n1' })).toMatchObject({ onlyCopies: 0 });
    expect(await failureOf(keeper.removeMember({ nodeId: 'n1' }))).toMatchObject({ code: 'PERMISSION_DENIED' });
    // A node cannot call it for a client, because no node passes it on.
    const node = as(await ca.issue('n2', 'spiffe://test/node/n2')).client(adminV1.AdminServiceDefinition);
    const metadata = forwardedHeaders({ subject: 'root', times: 1 });
    expect(await failureOf(node.removeMember({ nodeId: 'n1' }, { metadata }))).toMatchObject({
      code: 'PERMISSION_DENIED',
    });
    expect(await keeper.trimLog({ log: 'orders', beforeOffset: 3n })).toEqual({ startOffset: 3n });
    expect(await failureOf(root.trimLog({ log: 'orders', beforeOffset: 3n }))).toMatchObject({
      code: 'PERMISSION_DENIED',
    });
  });
});

describe('a server without security', () => {
  it('requires security "insecure"', () => {
    const settings = {
      credentials: ServerCredentials.createInsecure(),
      security: { authenticator: testAuthenticator, authorizer },
      onDefect: () => {},
    };
    expect(() => new ApiServer({ address: '127.0.0.1:0' }, settings)).toThrow(/without TLS/);
  });

  it('accepts every caller as anonymous', async () => {
    let subject = '';
    const { target } = await serve({
      getServers: (_request, { principal }) => {
        if (principal.kind === 'client') subject = principal.subject;
        return { servers: [], term: 0n };
      },
    });
    await logClient(target).getServers({});
    expect(subject).toBe('anonymous');
  });
});

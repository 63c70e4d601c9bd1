import type { X509Certificate } from 'node:crypto';
import { chmod, readFile, rm, writeFile } from 'node:fs/promises';
import { connect as connectTcp } from 'node:net';
import {
  type ConnectionOptions,
  connect,
  type DetailedPeerCertificate,
  type PeerCertificate,
  type TLSSocket,
} from 'node:tls';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Authority, type Issued, openAuthority, openServerTls, type ServerTls } from '../../src/index.js';
import { pemOf } from '../../src/pem.js';
import { clientAuth, forgeAuthority, forgeBy, forgeList, lookalikeOf, respelledOf, serverAuth } from '../forge.js';
import { hasOpenssl, opensslAsync } from '../pki/openssl.js';
import { Mutual } from './mutual.js';

let mutual: Mutual;
let alice: Issued;
const until = { timeout: 120_000, interval: 10 };

beforeEach(async () => {
  mutual = await Mutual.make();
  alice = await mutual.issue('alice');
});
afterEach(() => mutual.remove());

const trusting = (issued: Issued, authority: Authority = mutual.authority): ConnectionOptions => ({
  ca: authority.certificatePem,
  cert: issued.certificatePem,
  key: issued.keyPem,
  servername: 'localhost',
  ALPNProtocols: ['h2'],
});

/** Connects, and returns whether the server accepts the certificate. */
function shakeHands(port: number, options: ConnectionOptions): Promise<string> {
  return new Promise((resolve) => {
    const socket: TLSSocket = connect({ port, host: '127.0.0.1', ...options });
    const finish = (outcome: string): void => {
      resolve(outcome);
      socket.destroy();
    };
    // In TLS 1.3 a client notices a refusal only when it reads. An HTTP/2 server sends data first.
    socket.on('data', () => finish(`accepted by ${(socket.getPeerX509Certificate() as X509Certificate).serialNumber}`));
    socket.on('error', (error: NodeJS.ErrnoException) => finish(error.code ?? error.message));
    socket.on('close', () => finish('closed'));
  });
}

describe('a gRPC server', () => {
  it('accepts a client with a certificate of its CA', async () => {
    const port = await mutual.serve(await mutual.tls());
    expect(await mutual.client(port, alice).once('hello')).toBe('hello');
  });

  it('refuses all other handshakes', async () => {
    const port = await mutual.serve(await mutual.tls());
    const stranger = await (await mutual.otherAuthority()).issue({ kind: 'client', subject: 'alice' });
    const good = trusting(alice);
    expect(await shakeHands(port, { ...good, maxVersion: 'TLSv1.2' })).toBe('ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION');
    expect(await shakeHands(port, { ...good, cert: undefined, key: undefined })).toBe(
      'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED',
    );
    // Node.js closes the connection here without an error.
    expect(await shakeHands(port, { ...good, cert: stranger.certificatePem, key: stranger.keyPem })).toMatch(
      /ECONNRESET|closed/,
    );
    const expired = await mutual.issueShortly('alice', -1000);
    expect(await shakeHands(port, trusting(expired))).toMatch(/ECONNRESET|closed/);
    expect(await shakeHands(port, { ...good, ALPNProtocols: ['http/1.1'] })).toBe(
      'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL',
    );
    expect(await shakeHands(port, good)).toMatch(/^accepted/);
  });

  it('closes slow handshakes, without affecting other clients', async () => {
    const port = await mutual.serve(await mutual.tls({ handshakeTimeoutMs: 300 }));
    const silent = connectTcp(port, '127.0.0.1');
    const dawdling = connectTcp(port, '127.0.0.1');
    const dawdle = setInterval(() => dawdling.write(Buffer.of(0x16)), 20);
    const garbage = connectTcp(port, '127.0.0.1').on('connect', () => garbage.write('GET / HTTP/1.1\r\n\r\n'));
    const sockets = [silent, dawdling, garbage];
    for (const socket of sockets) socket.on('error', () => {});
    const caller = mutual.client(port, alice);
    await vi.waitFor(async () => {
      expect(await caller.once()).toBe('hello');
      expect(sockets.map(({ closed }) => closed)).toEqual([true, true, true]);
    }, until);
    clearInterval(dawdle);
  });

  it('refuses a client that does not use HTTP/2', async () => {
    const port = await mutual.serve(await mutual.tls());
    const { ALPNProtocols: _, ...silentAboutIt } = trusting(alice);
    const socket = connect({ port, host: '127.0.0.1', ...silentAboutIt });
    const said: Buffer[] = [];
    for await (const piece of socket) said.push(piece as Buffer);
    expect(`${Buffer.concat(said)}`).toMatch(/^HTTP\/1\.0 403/);
  });

  it('resumes no session, so that it checks each certificate', async () => {
    const port = await mutual.serve(await mutual.tls());
    const sessions: Buffer[] = [];
    const first = connect({ port, host: '127.0.0.1', ...trusting(alice) });
    first.on('session', (session) => sessions.push(session));
    await new Promise((resolve) => first.once('data', resolve));
    first.destroy();
    const second = connect({
      port,
      host: '127.0.0.1',
      ...trusting(alice),
      ...(sessions[0] && { session: sessions[0] }),
    });
    await new Promise((resolve) => second.once('data', resolve));
    expect(second.isSessionReused()).toBe(false);
    second.destroy();
  });
});

describe.skipIf(!hasOpenssl)('openssl s_client', () => {
  it('can connect with TLS 1.3 only', async () => {
    const port = await mutual.serve(await mutual.tls());
    await writeFile(`${mutual.dir}/alice.pem`, alice.certificatePem + alice.keyPem);
    const see = (...version: string[]) =>
      opensslAsync([
        ...['s_client', '-connect', `127.0.0.1:${port}`, '-CAfile', mutual.paths.authorities, '-verify_return_error'],
        ...['-cert', `${mutual.dir}/alice.pem`, '-alpn', 'h2', ...version],
      ]);
    expect(await see()).toMatch(/New, TLSv1\.3[\s\S]*ALPN protocol: h2[\s\S]*Verify return code: 0 \(ok\)/);
    for (const version of ['-tls1_2', '-tls1_1', '-tls1']) expect(await see(version)).toContain('Cipher is (NONE)');
  });
});

describe('new files', () => {
  it('are used for new handshakes, while open streams continue', async () => {
    const tls = await mutual.tls();
    const port = await mutual.serve(tls);
    const stream = mutual.client(port, alice).forever();
    await vi.waitFor(() => expect(stream.received).toBeGreaterThan(0), until);
    const renewed = await mutual.issueServer();
    await vi.waitFor(
      async () => expect(await shakeHands(port, trusting(alice))).toBe(`accepted by ${renewed.serialNumber}`),
      until,
    );
    const before = stream.received;
    await vi.waitFor(() => expect(stream.received).toBeGreaterThan(before + 5), until);
    expect(stream.ended).toBeUndefined();
    expect(await mutual.client(port, alice).once()).toBe('hello');
    expect(tls.status).toMatchObject({ changes: 1, refusals: 0, connectionsEnded: 0 });
    // New credentials must not enable older versions of TLS.
    expect(await shakeHands(port, { ...trusting(alice), maxVersion: 'TLSv1.2' })).toBe(
      'ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION',
    );
  });

  it.each([
    [
      'a key of another certificate',
      () => writeFile(mutual.paths.key, alice.keyPem),
      /does not belong to.* If there is a .*\.new/,
    ],
    ['a damaged key', () => writeFile(mutual.paths.key, 'nonsense'), /not a usable private key/],
    ['a key that all users can access', () => chmod(mutual.paths.key, 0o644), /chmod o-rwx/],
    ['an empty certificate', () => writeFile(mutual.paths.certificate, ''), /no certificate/],
    [
      'a certificate that was cut short',
      async () => writeFile(mutual.paths.certificate, (await readFile(mutual.paths.certificate)).subarray(0, -40)),
      /cut short/,
    ],
    [
      'a certificate for clients',
      () => writeFile(mutual.paths.certificate, alice.certificatePem),
      /does not belong to|serverAuth/,
    ],
    [
      'a client certificate as CA',
      () => writeFile(mutual.paths.authorities, alice.certificatePem),
      /not a CA certificate/,
    ],
    [
      'CA certificates without a root',
      async () => {
        const between = await forgeAuthority('between', await forgeAuthority('root'));
        await writeFile(mutual.paths.authorities, between.certificatePem);
      },
      /has no root/,
    ],
    ['an empty file of CA certificates', () => writeFile(mutual.paths.authorities, '\n'), /no certificate/],
    ['a damaged revocation list', () => writeFile(mutual.paths.revocations, 'nonsense'), /no revocation list/],
    [
      'a revocation list of an unknown CA',
      async () => writeFile(mutual.paths.revocations, await readFile((await mutual.otherAuthority()).revocationsPath)),
      /signed by an unknown CA/,
    ],
  ])('with %s are refused with the reason', async (_, damage, why) => {
    const tls = await mutual.tls({ pollMs: 60_000 });
    const port = await mutual.serve(tls);
    const caller = mutual.client(port, alice);
    expect(await caller.once()).toBe('hello');
    await damage();
    expect(await tls.reload()).toBe(false);
    expect(tls.status).toMatchObject({ changes: 0, refusals: 1, connections: 1 });
    expect(mutual.records).toEqual([
      { kind: 'certificates-refused', atMs: expect.any(Number), reason: expect.stringMatching(why) },
    ]);
    expect(await caller.once()).toBe('hello');
    expect(await mutual.client(port, alice).once()).toBe('hello');
    const components = { files: nodeFiles, clock: nodeClock, audit: { record: () => {} } };
    await expect(openServerTls(mutual.paths, components)).rejects.toMatchObject({
      message: expect.stringMatching(why),
    });
  });

  it.each([
    [
      'its certificate has expired',
      async () => {
        const expired = await mutual.issueShortly('n1', -1000);
        await writeFile(mutual.paths.certificate, expired.certificatePem);
        await writeFile(mutual.paths.key, expired.keyPem);
      },
    ],
    ['all users can access its key', () => chmod(mutual.paths.key, 0o644)],
    ['its key is lost', () => rm(mutual.paths.key)],
    ['its certificate has another key', () => writeFile(mutual.paths.certificate, alice.certificatePem)],
  ])('apply their revocation list even if %s', async (_, damage) => {
    const tls = await mutual.tls();
    const port = await mutual.serve(tls);
    const bob = await mutual.authority.issue({ kind: 'client', subject: 'bob' }, { days: 365 });
    await damage();
    const stream = mutual.client(port, bob).forever();
    await vi.waitFor(() => expect(stream.received).toBeGreaterThan(0), until);
    await mutual.authority.revoke(bob.serialNumber);
    await vi.waitFor(() => expect(stream.ended).toBeDefined(), until);
    expect(await mutual.client(port, bob).once()).toMatch(/UNAVAILABLE/);
    expect(mutual.records.map(({ kind }) => kind)).toContain('certificates-refused');
  });

  it('apply the revocation list of a known CA even if the certificate of a new CA is damaged', async () => {
    const tls = await mutual.tls({ pollMs: 60_000 });
    const port = await mutual.serve(tls);
    const other = await mutual.otherAuthority();
    await mutual.authority.revoke(alice.serialNumber);
    const lists = await Promise.all([mutual.paths.revocations, other.revocationsPath].map((path) => readFile(path)));
    await writeFile(mutual.paths.revocations, Buffer.concat(lists));
    const pasted = other.certificatePem.replace('-----END', '----END');
    await writeFile(mutual.paths.authorities, mutual.authority.certificatePem + pasted);
    expect(await tls.reload()).toBe(false);
    expect(mutual.records.map(({ kind }) => kind)).toEqual(['certificates-changed', 'certificates-refused']);
    expect(mutual.records.at(-1)).toMatchObject({ reason: expect.stringMatching(/ca\.crt was cut short/) });
    expect(await mutual.client(port, alice).once()).toMatch(/UNAVAILABLE/);
    await writeFile(mutual.paths.authorities, mutual.authority.certificatePem + other.certificatePem);
    expect(await tls.reload()).toBe(true);
  });

  it('with other CAs apply even if the certificate of the server has expired', async () => {
    let nowMs = Date.now();
    const tls = await mutual.tls({ pollMs: 60_000 }, { ...nodeClock, wallMs: () => nowMs });
    nowMs += 91 * 86_400_000;
    const other = await mutual.otherAuthority();
    const authorities = mutual.authority.certificatePem + other.certificatePem;
    await writeFile(mutual.paths.authorities, authorities);
    expect(await tls.reload()).toBe(true);
    expect(tls.status).toMatchObject({ changes: 1, refusals: 0 });
    expect(tls.status.certificateDaysLeft).toBeLessThan(0);
    // A new certificate that has expired is refused.
    const expired = await mutual.issueShortly('n1', -1000);
    await writeFile(mutual.paths.certificate, expired.certificatePem);
    await writeFile(mutual.paths.key, expired.keyPem);
    expect(await tls.reload()).toBe(false);
  });

  it('that are not valid yet are used as soon as they are', async () => {
    let nowMs = Date.now();
    const tls = await mutual.tls({}, { ...nodeClock, wallMs: () => nowMs });
    const tomorrow = { ...nodeClock, wallMs: () => nowMs + 86_400_000 };
    const authority = await openAuthority(
      { dir: `${mutual.dir}/ca` },
      { files: nodeFiles, clock: tomorrow, random: nodeRandom, crypto },
    );
    await mutual.issueServer(authority);
    await vi.waitFor(() => expect(tls.status.refusals).toBe(1), until);
    expect(mutual.records.at(-1)).toMatchObject({ reason: expect.stringMatching(/is not valid before/) });
    expect(await tls.reload()).toBe(false);
    nowMs += 86_400_000;
    await vi.waitFor(() => expect(tls.status.changes).toBe(1), until);
    expect(tls.status).toMatchObject({ refusals: 1, certificateDaysLeft: expect.closeTo(90, 1) });
  });

  it('that seemed expired because of a wrong clock are used after its correction', async () => {
    let nowMs = Date.now();
    const tls = await mutual.tls({}, { ...nodeClock, wallMs: () => nowMs });
    nowMs += 365 * 86_400_000;
    await mutual.issueServer();
    await vi.waitFor(() => expect(tls.status.refusals).toBe(1), until);
    expect(mutual.records.at(-1)).toMatchObject({ reason: expect.stringMatching(/expired on/) });
    nowMs -= 365 * 86_400_000;
    await vi.waitFor(() => expect(tls.status.changes).toBe(1), until);
    expect(tls.status.refusals).toBe(1);
  });

  it('with an older revocation list do not undo revocations until the server restarts', async () => {
    const before = await readFile(mutual.paths.revocations);
    await mutual.authority.revoke(alice.serialNumber);
    const tls = await mutual.tls({ pollMs: 60_000 });
    const port = await mutual.serve(tls);
    await writeFile(mutual.paths.revocations, before);
    const renewed = await mutual.issueServer();
    expect(await tls.reload()).toBe(true);
    expect(mutual.records.at(-1)).toMatchObject({
      kind: 'revocations-kept',
      reason: expect.stringMatching(/ca\.crl: .* number 1, lower than 2/),
    });
    expect(await mutual.client(port, alice).once()).toMatch(/UNAVAILABLE/);
    const bob = await mutual.issue('bob');
    expect(await shakeHands(port, trusting(bob))).toBe(`accepted by ${renewed.serialNumber}`);
    // An unchanged list is not reported again.
    await mutual.issueServer();
    expect(await tls.reload()).toBe(true);
    expect(mutual.records.filter(({ kind }) => kind === 'revocations-kept').length).toBe(1);
    expect(await mutual.client(await mutual.serve(await mutual.tls()), alice).once()).toBe('hello');
  });

  it.each([
    ['gone', () => ''],
    ['an older one', (older: string) => older],
  ])('apply the revocation list of one CA at once, even if that of another is %s', async (_, ofOther) => {
    const other = await mutual.otherAuthority();
    const theirs = await other.issue({ kind: 'client', subject: 'mallory' });
    const listOf = (path: string): Promise<string> => readFile(path, 'utf8');
    const older = await listOf(other.revocationsPath);
    await other.revoke(theirs.serialNumber);
    const ours = mutual.paths.revocations;
    const lists = `${mutual.dir}/all.crl`;
    const authorities = `${mutual.dir}/all.crt`;
    await writeFile(authorities, mutual.authority.certificatePem + other.certificatePem);
    await writeFile(lists, (await listOf(ours)) + (await listOf(other.revocationsPath)));
    const tls = await mutual.tls({ pollMs: 60_000, authorities, revocations: lists });
    const port = await mutual.serve(tls);
    await mutual.authority.revoke(alice.serialNumber);
    await writeFile(lists, (await listOf(ours)) + ofOther(older));
    expect(await tls.reload()).toBe(true);
    expect(mutual.records.map(({ kind }) => kind)).toEqual(['certificates-changed', 'revocations-kept']);
    for (const revoked of [alice, theirs]) expect(await mutual.client(port, revoked).once()).toMatch(/UNAVAILABLE/);
    expect(await mutual.client(port, await mutual.issue('bob')).once()).toBe('hello');
  });

  it('may remove a CA with its revocation list, which applies again if the CA returns', async () => {
    const other = await mutual.otherAuthority();
    const theirs = await other.issue({ kind: 'client', subject: 'mallory' });
    const older = await readFile(other.revocationsPath);
    await other.revoke(theirs.serialNumber);
    const [ours, newest] = await Promise.all(
      [mutual.paths.revocations, other.revocationsPath].map((path) => readFile(path)),
    );
    const both = mutual.authority.certificatePem + other.certificatePem;
    await writeFile(mutual.paths.authorities, both);
    await writeFile(mutual.paths.revocations, Buffer.concat([ours!, newest!]));
    const tls = await mutual.tls({ pollMs: 60_000 });
    const port = await mutual.serve(tls);
    await writeFile(mutual.paths.revocations, ours!);
    await writeFile(mutual.paths.authorities, mutual.authority.certificatePem);
    expect(await tls.reload()).toBe(true);
    await writeFile(mutual.paths.revocations, Buffer.concat([ours!, older]));
    await writeFile(mutual.paths.authorities, both);
    expect(await tls.reload()).toBe(true);
    expect(await mutual.client(port, theirs).once()).toMatch(/UNAVAILABLE/);
  });

  it('may arrive during handshakes, which succeed with the old or the new ones', async () => {
    const tls = await mutual.tls();
    const port = await mutual.serve(tls);
    // Issuing takes many turns of the event loop, and each would wait for handshakes.
    const renewals = [];
    for (let count = 0; count < 3; count += 1) renewals.push(await mutual.issueNode());
    const served = new Set([await shakeHands(port, trusting(alice))]);
    expect([...served][0]).toMatch(/^accepted by/);
    let isOver = false;
    const shaking = Array.from({ length: 2 }, async () => {
      while (!isOver) {
        const outcome = await shakeHands(port, trusting(alice));
        expect(outcome).toMatch(/^accepted by/);
        served.add(outcome);
      }
    });
    for (const renewal of renewals) {
      const { serialNumber } = await mutual.install(renewal);
      await vi.waitFor(() => expect(served).toContain(`accepted by ${serialNumber}`), until);
    }
    isOver = true;
    await Promise.all(shaking);
    expect(served.size).toBe(4);
    expect(tls.status.connectionsEnded).toBe(0);
  });

  it('may contain another CA: its clients are accepted, and connections of the old CA are closed', async () => {
    const tls = await mutual.tls();
    const port = await mutual.serve(tls);
    const stream = mutual.client(port, alice).forever();
    await vi.waitFor(() => expect(stream.received).toBeGreaterThan(0), until);
    const other = await mutual.otherAuthority();
    await writeFile(mutual.paths.revocations, await readFile(other.revocationsPath));
    await writeFile(mutual.paths.authorities, other.certificatePem);
    await mutual.issueServer(other);
    await vi.waitFor(() => expect(stream.ended).toBeDefined(), until);
    const bob = await other.issue({ kind: 'client', subject: 'bob' });
    // The CA certificates may have been replaced shortly before the server's own certificate.
    await vi.waitFor(
      async () => expect(await mutual.client(port, bob, other.certificatePem).once()).toBe('hello'),
      until,
    );
    expect(mutual.records.find(({ kind }) => kind === 'connection-ended')).toMatchObject({
      subject: 'CN=alice',
      reason: 'its CA is not trusted',
    });
  });
});

describe('a connection', () => {
  it('is closed when its certificate is revoked, while others continue', async () => {
    const tls = await mutual.tls();
    const port = await mutual.serve(tls);
    const bob = await mutual.issue('bob');
    const streams = [alice, bob].map((issued) => mutual.client(port, issued).forever());
    await vi.waitFor(() => expect(streams.every(({ received }) => received > 0)).toBe(true), until);
    await mutual.authority.revoke(alice.serialNumber);
    await vi.waitFor(() => expect(streams[0]!.ended).toBeDefined(), until);
    expect(await mutual.client(port, alice).once()).toMatch(/UNAVAILABLE/);
    const before = streams[1]!.received;
    await vi.waitFor(() => expect(streams[1]!.received).toBeGreaterThan(before + 5), until);
    expect(mutual.records.find(({ kind }) => kind === 'connection-ended')).toMatchObject({
      subject: 'CN=alice',
      serialNumber: alice.serialNumber,
      from: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      reason: 'its certificate was revoked',
    });
    expect(tls.status.connections).toBe(1);
  });

  it('is closed when its certificate is revoked, even if it has sent others', async () => {
    const tls = await mutual.tls();
    const port = await mutual.serve(tls);
    await mutual.authority.revoke(alice.serialNumber);
    await vi.waitFor(() => expect(tls.status.changes).toBe(1), until);
    for (const cover of [lookalikeOf, respelledOf]) {
      mutual.records.length = 0;
      const certificatePem = alice.certificatePem + (await cover(mutual.authority.certificatePem));
      expect(await mutual.client(port, { ...alice, certificatePem }).once()).toMatch(/UNAVAILABLE/);
      expect(mutual.records.at(-1)).toMatchObject({ kind: 'connection-ended', reason: 'its certificate was revoked' });
    }
  });

  it('is closed when its certificate expires', async () => {
    const tls = await mutual.tls();
    const port = await mutual.serve(tls);
    const shortly = await mutual.issueShortly('alice', 3000);
    const stream = mutual.client(port, shortly).forever();
    await vi.waitFor(() => expect(stream.received).toBeGreaterThan(0), until);
    await vi.waitFor(() => expect(stream.ended).toBeDefined(), until);
    expect(Date.now()).toBeGreaterThan(shortly.expiresMs - 1000);
    expect(await shakeHands(port, trusting(shortly))).toMatch(/ECONNRESET|closed/);
    expect(mutual.records).toMatchObject([{ kind: 'connection-ended', reason: 'its certificate has expired' }]);
  });

  it('is counted while it is open', async () => {
    const tls = await mutual.tls();
    const port = await mutual.serve(tls);
    for (let time = 0; time < 10; time += 1) expect(await shakeHands(port, trusting(alice))).toMatch(/^accepted/);
    await vi.waitFor(() => expect(tls.status.connections).toBe(0), until);
  });
});

describe('a server that this node connects to', () => {
  /** Connects to a server, and returns the error for its certificate. */
  async function dial(tls: ServerTls, port: number, authorityPem = mutual.authority.certificatePem) {
    let problem: Error | undefined;
    const checkServerIdentity = (_host: string, certificate: PeerCertificate) => {
      problem = tls.problemOfServer(certificate as DetailedPeerCertificate);
      return problem;
    };
    const socket = connect({ port, host: '127.0.0.1', ...trusting(alice), ca: authorityPem, checkServerIdentity });
    await new Promise((resolve) => socket.on('error', resolve).on('secureConnect', resolve));
    socket.destroy();
    return problem;
  }

  it('is trusted until its certificate is revoked', async () => {
    const tls = await mutual.tls({ pollMs: 60_000 });
    const { serialNumber } = await mutual.issueServer();
    await tls.reload();
    const port = await mutual.serve(tls);
    expect(await dial(tls, port)).toBeUndefined();
    await mutual.authority.revoke(serialNumber);
    await tls.reload();
    expect(await dial(tls, port)).toMatchObject({
      code: 'certificates',
      message: expect.stringMatching(/was revoked/),
    });
  });

  it('is trusted until its intermediate CA is revoked', async () => {
    const root = await forgeAuthority('root');
    const between = await forgeAuthority('between', root, '0a');
    const uris = ['spiffe://prod/node/n2'];
    const server = await forgeBy(between, {
      commonNames: ['n2'],
      uris,
      usages: [serverAuth, clientAuth],
      serialNumber: '0b',
    });
    await writeFile(mutual.paths.certificate, server.certificatePem + between.certificatePem);
    await writeFile(mutual.paths.key, server.keyPem);
    await writeFile(mutual.paths.authorities, root.certificatePem + mutual.authority.certificatePem);
    const ours = await readFile(mutual.paths.revocations, 'utf8');
    await writeFile(mutual.paths.revocations, ours + pemOf('X509 CRL', await forgeList(root, [])));
    const tls = await mutual.tls({ pollMs: 60_000 });
    const port = await mutual.serve(tls);
    expect(await dial(tls, port, root.certificatePem)).toBeUndefined();
    await writeFile(mutual.paths.revocations, ours + pemOf('X509 CRL', await forgeList(root, ['0a'])));
    await tls.reload();
    expect(await dial(tls, port, root.certificatePem)).toMatchObject({ message: expect.stringMatching(/was revoked/) });
  });
});

describe('the status', () => {
  it('has the days until each expiry', async () => {
    const { status } = await mutual.tls();
    expect(status.certificateDaysLeft).toBeCloseTo(90, 1);
    expect(status.authorityDaysLeft).toBeCloseTo(3650, 1);
    expect(status.revocationsDaysLeft).toBeCloseTo(30, 1);
  });

  it.each([{ pollMs: 5 }, { sweepMs: 60_001 }, { handshakeTimeoutMs: 1 }])(
    'refuses settings out of range: %o',
    async (settings) => {
      await expect(mutual.tls(settings)).rejects.toMatchObject({ code: 'settings' });
    },
  );
});

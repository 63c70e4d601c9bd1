import { strict as assert } from 'node:assert';
import { writeFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { connect } from 'node:tls';
import { lookalikeOf, respelledOf, serverAuth } from '../../test/forge.js';
import { hasOpenssl, opensslAsync } from '../../test/pki/openssl.js';
import { always, type Case } from '../case.js';
import type { Ground } from '../ground.js';
import { afterHandshake, type Ending, endingOf, shakeHands, tcp } from '../sockets.js';

/** The server closes the connection after 5 s, or later on a busy machine. */
const cutMsMax = 6500;

function requireCut({ afterMs }: Ending): void {
  assert.ok(afterMs < cutMsMax, `the connection was closed after ${Math.round(afterMs)} ms`);
}

/** The beginning of a ClientHello. */
const halfHello = Buffer.from('16030100f8010000f40303', 'hex');

function dawdle(socket: Socket): void {
  let at = 0;
  const timer = setInterval(() => socket.write(halfHello.subarray(at, ++at)), 400);
  socket.on('close', () => clearInterval(timer));
}

const noise = Buffer.from(Array.from({ length: 10_000 }, (_, at) => (at * 7919) & 0xff));

const cut = (name: string, act: (socket: Socket) => void): Case =>
  always(`${name}: closed within 5 s`, async ({ port }) => requireCut(await tcp(port, act)));

const refused = (name: string, act: (ground: Ground) => Promise<string>): Case =>
  always(`${name}: handshake refused`, async (ground) => {
    const outcome = await act(ground);
    assert.notEqual(outcome, 'accepted');
    assert.equal(await shakeHands(ground.tls(ground.alice)), 'accepted');
  });

/** Connections without a valid certificate. */
export const handshakeCases: readonly Case[] = [
  cut('a silent connection', () => {}),
  cut('random bytes', (socket) => socket.write(noise)),
  cut('an incomplete handshake', (socket) => socket.write(halfHello)),
  cut('a handshake sent byte by byte', dawdle),
  cut('HTTP/2 without TLS', (socket) => socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')),
  cut('HTTP/1.1 without TLS', (socket) => socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n')),
  always('five hundred silent connections: closed within 5 s, while others are served', async (ground) => {
    const endings = Array.from({ length: 500 }, () => tcp(ground.port, () => {}));
    await ground.callAsAlice();
    for (const ending of await Promise.all(endings)) requireCut(ending);
  }),
  always('silence after the handshake: closed within 5 s', async (ground) => {
    requireCut(await afterHandshake(ground.tls(ground.alice), () => {}));
  }),
  always('random bytes after the handshake: closed', async (ground) => {
    requireCut(await afterHandshake(ground.tls(ground.alice), (socket) => socket.write(noise)));
  }),
  always('a handshake without ALPN: an error, then closed', async (ground) => {
    const { ALPNProtocols: _, ...wordless } = ground.tls(ground.alice);
    const socket = connect(wordless);
    const ending = await endingOf(socket);
    requireCut(ending);
    assert.match(`${ending.said}`, /^HTTP\/1\.0 403/);
  }),
  refused('TLS 1.2', (ground) => shakeHands({ ...ground.tls(ground.alice), maxVersion: 'TLSv1.2' })),
  refused('TLS 1.0', (ground) => shakeHands({ ...ground.tls(ground.alice), minVersion: 'TLSv1', maxVersion: 'TLSv1' })),
  refused('no certificate', (ground) => shakeHands({ ...ground.tls(ground.alice), cert: undefined, key: undefined })),
  refused("another authority's certificate, by the same name", async (ground) =>
    shakeHands(ground.tls(await ground.issueByImpostor('alice'))),
  ),
  refused('an expired certificate', async (ground) => shakeHands(ground.tls(await ground.issueDaysAgo('alice', 2)))),
  refused('a certificate that is not valid yet', async (ground) =>
    shakeHands(ground.tls(await ground.issueDaysAgo('alice', -1))),
  ),
  refused('a certificate for servers only', async (ground) =>
    shakeHands(ground.tls(await ground.forge({ commonNames: ['alice'], usages: [serverAuth] }))),
  ),
  refused('an ALPN protocol other than HTTP/2', (ground) =>
    shakeHands({ ...ground.tls(ground.alice), ALPNProtocols: ['http/1.1'] }),
  ),
  always('a revoked certificate: its connection is closed within a minute, new ones are refused', async (ground) => {
    const mallory = await ground.issue('mallory');
    const socket = connect(ground.tls(mallory));
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0');
    const ending = endingOf(socket);
    await ground.eventually('Mallory is connected', ({ tls }) => tls.connections > 0);
    await ground.authority.revoke(mallory.serialNumber);
    requireCut(await ending);
    await ground.eventually('an audit event', ({ audit }) =>
      audit.some((record) => record.kind === 'connection-ended' && record.serialNumber === mallory.serialNumber),
    );
    const { tls } = await ground.report();
    const attempts = [mallory];
    for (const cover of [lookalikeOf, respelledOf])
      attempts.push({
        ...mallory,
        certificatePem: mallory.certificatePem + (await cover(ground.authority.certificatePem)),
      });
    for (const attempt of attempts) await shakeHands(ground.tls(attempt));
    await ground.eventually(
      'a revoked client was accepted with additional certificates',
      (report) => report.tls.connectionsEnded === tls.connectionsEnded + attempts.length,
    );
  }),
  {
    name: 'openssl s_client connects with TLS 1.3 only',
    run: async (ground) => {
      if (!hasOpenssl) return 'openssl is not installed';
      const pem = `${ground.dir}/alice.pem`;
      await writeFile(pem, ground.alice.certificatePem + ground.alice.keyPem, { mode: 0o600 });
      const see = (...version: string[]): Promise<string> =>
        opensslAsync([
          ...['s_client', '-connect', `127.0.0.1:${ground.port}`, '-CAfile', ground.files.authorities],
          ...['-verify_return_error', '-cert', pem, '-alpn', 'h2', ...version],
        ]);
      assert.match(await see(), /New, TLSv1\.3[\s\S]*Verify return code: 0 \(ok\)/);
      for (const version of ['-tls1_2', '-tls1_1', '-tls1']) assert.match(await see(version), /Cipher is \(NONE\)/);
      return undefined;
    },
  },
];

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { copyFile, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';

async function authority() {
  const { dir } = await scratch();
  const run = (...args: string[]) => typed(args, { cwd: dir });
  expect((await run('cert', 'ca', '--name', 'shop CA')).status).toBe(0);
  const read = async (name: string) => new X509Certificate(await readFile(join(dir, name)));
  return { dir, run, read };
}

it('issues certificates for nodes and clients, and writes private keys with mode 0600', async () => {
  const { dir, run, read } = await authority();
  const nodes = await run(
    'cert',
    'node',
    'n1',
    'n2',
    '--host',
    'n.example, 10.0.0.1',
    '--host',
    'other.example',
    '--cluster-name',
    'shop',
    '--json',
  );
  expect(lastLine(nodes.out).certificates).toMatchObject([{ name: 'n1' }, { name: 'n2', key: join(dir, 'n2.key') }]);
  await run('cert', 'client', 'till-3', '--out', 'clients', '--days', '7');

  const [ca, n2, till] = [await read('ca/ca.crt'), await read('n2.crt'), await read('clients/till-3.crt')];
  expect(n2.checkIssued(ca) && n2.verify(ca.publicKey)).toBe(true);
  expect(n2.subjectAltName).toBe(
    'URI:spiffe://shop/node/n2, DNS:n.example, IP Address:10.0.0.1, DNS:other.example, DNS:shop',
  );
  // A client of the older service checks every node against one name.
  expect([(await read('n1.crt')).checkHost('shop'), n2.checkHost('shop')]).toEqual(['shop', 'shop']);
  expect(n2.checkPrivateKey(createPrivateKey(await readFile(join(dir, 'n2.key'))))).toBe(true);
  expect(till.subject).toBe('CN=till-3');
  expect(Math.round((Date.parse(till.validTo) - Date.now()) / 86_400_000)).toBe(7);
  for (const key of ['ca/ca.key', 'n1.key', 'clients/till-3.key']) {
    expect([key, (await stat(join(dir, key))).mode & 0o777]).toEqual([key, 0o600]);
  }
});

it('inspect shows identity and validity', async () => {
  const { run } = await authority();
  await run('cert', 'node', 'n1');
  await run('cert', 'client', 'root');
  const { status, out } = await run('cert', 'inspect', 'n1.crt', 'root.crt', 'ca/ca.crt');
  expect(status).toBe(0);
  expect(out).toMatch(/^ {2}holder +node n1 of cluster commitlog \(spiffe:\/\/commitlog\/node\/n1\)$/m);
  expect(out).toMatch(/^ {2}holder +client root$/m);
  expect(out).toMatch(/^ {2}hosts +localhost, 127\.0\.0\.1, 0:0:0:0:0:0:0:1, commitlog$/m);
  expect(out).toMatch(/^ {2}valid +\S+ to \S+: good for 89 more days$/m);
  const issued = (await run('cert', 'inspect', '--output', 'ndjson')).out.trimEnd().split('\n');
  expect(issued.map((line) => (JSON.parse(line) as { commonName: string }).commonName).sort()).toEqual(['n1', 'root']);
});

it('renew replaces certificate and key, and the previous certificate stays valid', async () => {
  const { run, read, dir } = await authority();
  await run('cert', 'node', 'n1', '--host', 'a.example');
  const [before, keyBefore] = [await read('n1.crt'), await readFile(join(dir, 'n1.key'), 'utf8')];
  const { status, out } = await run('cert', 'renew', 'n1.crt', '--days', '30', '--json');
  const after = await read('n1.crt');
  expect(status).toBe(0);
  expect(lastLine(out).certificates).toMatchObject([
    { serialNumber: after.serialNumber, replaced: before.serialNumber },
  ]);
  expect(after.subjectAltName).toBe(before.subjectAltName);
  expect(after.serialNumber).not.toBe(before.serialNumber);
  expect(await readFile(join(dir, 'n1.key'), 'utf8')).not.toBe(keyBefore);
  expect((await run('cert', 'inspect', '--json')).out).not.toContain('"isRevoked":true');
});

it('revoke takes files and serial numbers, and renews the list without any', async () => {
  const { run, read, dir } = await authority();
  await run('cert', 'client', 'a', 'b');
  const list = () => readFile(join(dir, 'ca/ca.crl'), 'utf8');
  const empty = await list();
  expect((await run('cert', 'revoke', 'a.crt', (await read('b.crt')).serialNumber.toLowerCase())).status).toBe(0);
  const issued = lastLine((await run('cert', 'inspect', '--json')).out).certificates;
  expect(issued).toMatchObject([{ isRevoked: true }, { isRevoked: true }]);
  const revoked = await list();
  expect(revoked).not.toBe(empty);
  expect((await run('cert', 'revoke')).out).toMatch(/^renewed the list: .*ca\.crl/);
  expect(await list()).not.toBe(revoked);
  expect(await run('cert', 'revoke', 'a.crt')).toMatchObject({
    status: 2,
    err: expect.stringContaining('revoked before'),
  });
  expect(await run('cert', 'renew', 'a.crt')).toMatchObject({ status: 2, err: expect.stringContaining('was revoked') });
});

describe('revoke after renew', () => {
  async function renewed() {
    const { run, read } = await authority();
    await run('cert', 'node', 'n1');
    const { serialNumber: earlier } = await read('n1.crt');
    const { out } = await run('cert', 'renew', 'n1.crt');
    expect(out).toContain(`commitlog cert revoke ${earlier}\n`);
    const { serialNumber: later } = await read('n1.crt');
    const revoked = async (): Promise<string[]> => {
      const { certificates } = lastLine((await run('cert', 'inspect', '--json')).out);
      const issued = certificates as { isRevoked: boolean; serialNumber: string }[];
      return issued.filter(({ isRevoked }) => isRevoked).map(({ serialNumber }) => serialNumber);
    };
    return { run, earlier, later, revoked };
  }

  it.each([['n1'], ['spiffe://commitlog/node/n1']])('asks which certificate of %s is meant', async (name) => {
    const { run, earlier, later, revoked } = await renewed();
    const { status, err } = await run('cert', 'revoke', name);
    expect(status).toBe(2);
    expect(err).toMatch(/ has 2 valid certificates: name the serial number .* or revoke all of them with --all\n$/);
    for (const serialNumber of [earlier, later]) expect(err).toContain(serialNumber);
    expect(await revoked()).toEqual([]);

    expect(await run('cert', 'revoke', earlier)).toMatchObject({ status: 0 });
    expect(await revoked()).toEqual([earlier]);
    // One is left, so the name is enough.
    expect(await run('cert', 'revoke', name)).toMatchObject({ status: 0 });
    expect(await revoked()).toEqual([earlier, later].sort());
  });

  it('a file revokes only its own certificate, and warns of the other', async () => {
    const { run, earlier, later, revoked } = await renewed();
    const { status, out, err } = await run('cert', 'revoke', 'n1.crt', '--json');
    expect({ status, ...lastLine(out) }).toMatchObject({ status: 0, revoked: [later], stillValid: [earlier] });
    expect(err).toMatch(new RegExp(`n1 can still connect .* commitlog cert revoke ${earlier}\n$`));
    expect((await run('cert', 'revoke', 'n1.crt')).err).toContain('revoked before');
    expect(await revoked()).toEqual([later]);
  });

  it.each(['n1', 'n1.crt'])('%s --all revokes both', async (name) => {
    const { run, earlier, later, revoked } = await renewed();
    expect(await run('cert', 'revoke', name, '--all')).toMatchObject({ status: 0, err: '' });
    expect(await revoked()).toEqual([earlier, later].sort());
  });
});

it('inspect reports a revoked certificate', async () => {
  const { dir, run } = await authority();
  await run('cert', 'client', 'a', 'b');
  await run('cert', 'revoke', 'a');
  await copyFile(join(dir, 'ca/ca.crl'), join(dir, 'copied.crl'));
  for (const how of [[], ['--crl'], ['--crl', 'copied.crl', '--ca-dir', 'nowhere']]) {
    const { status, out } = await run('cert', 'inspect', 'a.crt', ...how);
    expect({ status, out }).toEqual({ status: 1, out: expect.stringMatching(/^ {2}valid .*: REVOKED$/m) });
    expect(await run('cert', 'inspect', 'b.crt', ...how)).toMatchObject({ status: 0 });
  }
  expect(await run('cert', 'inspect', 'a.crt', '--crl', 'nowhere.crl')).toMatchObject({
    status: 2,
    err: expect.stringContaining('nowhere.crl cannot be read'),
  });
});

it('omits a cluster name that is no DNS name from the hosts', async () => {
  const { run, read } = await authority();
  expect((await run('cert', 'node', 'n1', '--cluster-name', 'my_shop', '--host', 'a')).status).toBe(0);
  expect((await read('n1.crt')).subjectAltName).toBe('URI:spiffe://my_shop/node/n1, DNS:a');
});

describe('refuses with exit status 2 and changes nothing', () => {
  it.each([
    ['a second authority', ['cert', 'ca'], /ca/],
    ['no authority', ['cert', 'client', 'a', '--ca-dir', 'nowhere'], /nowhere/],
    ['a subject that looks like a role', ['cert', 'client', 'role:operator'], /cannot be a subject/],
    ['a node without a host', ['cert', 'node', 'n9', '--host', ''], /neither a name nor an IP address/],
    [
      'a certificate for longer than its authority',
      ['cert', 'client', 'a', '--days', '3650'],
      /authority itself expires|days/,
    ],
    ['an existing file', ['cert', 'client', 'root'], /root\.crt already exists, and was not replaced/],
    ['one name twice', ['cert', 'node', 'n1', 'n1'], /"n1" and "n1" would both have their private key in \S+n1\.key/],
    ['two names, one file', ['cert', 'client', 'a/b', 'a_b'], /"a\/b" and "a_b" would both/],
    ['a file in place of the directory', ['cert', 'client', 'a', '--out', 'root.crt'], /there is a file in its place/],
    ['no certificate', ['cert', 'inspect', 'root.key'], /root\.key has no certificate: expected PEM/],
    ['a directory', ['cert', 'inspect', 'ca'], /ca cannot be read: it is a directory/],
    ['a number of days with a fraction', ['cert', 'client', 'a', '--days', '1.5'], /Expected a whole number/],
    ['an unknown holder', ['cert', 'revoke', 'n9'], /"n9" is neither the holder of a certificate.*cert inspect/],
    ['an unknown serial number', ['cert', 'revoke', '0123456789ABCDEF'], /no certificate with the serial number/],
  ])('%s', async (_, args, message) => {
    const { run } = await authority();
    await run('cert', 'client', 'root');
    const { status, out, err } = await run(...args);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toMatch(message);
  });
});

it('writes a subject with slashes into the chosen directory', async () => {
  const { dir, run } = await authority();
  const { out } = await run('cert', 'client', '../../etc/x', '--json');
  expect(lastLine(out).certificates).toMatchObject([{ certificate: join(dir, '__.._etc_x.crt') }]);
});

describe('renew refuses a certificate without its private key', () => {
  it.each([
    ['whose key is elsewhere', 'moved.crt', /moved\.key cannot be read: it does not exist/],
    ['next to another key', 'b.crt', /b\.key is not the key of \S+b\.crt: nothing was changed/],
    ['from the register of the CA', 'ca/issued', /\.key cannot be read: it does not exist/],
  ])('%s', async (_, named, message) => {
    const { dir, run } = await authority();
    await run('cert', 'client', 'a', 'b');
    await copyFile(join(dir, 'a.crt'), join(dir, 'moved.crt'));
    await copyFile(join(dir, 'a.key'), join(dir, 'b.key'));
    const [registered] = await readdir(join(dir, 'ca/issued'));
    const file = named === 'ca/issued' ? `ca/issued/${registered}` : named;
    const before = await readFile(join(dir, file), 'utf8');
    const { status, err } = await run('cert', 'renew', file);
    expect({ status, err }).toEqual({ status: 2, err: expect.stringMatching(message) });
    expect(await readFile(join(dir, file), 'utf8')).toBe(before);
    expect(await readdir(join(dir, 'ca/issued'))).toHaveLength(2);
  });
});

it('names the certificates that it has issued before an error', async () => {
  const { run } = await authority();
  const { status, err } = await run('cert', 'client', 'a', 'b'.repeat(65));
  expect(err).toMatch(/^a: .*a\.crt and its private key.*\ncommitlog: .*cannot be a subject/);
  expect(status).toBe(2);
});

it('names the certificates that it has renewed before an error', async () => {
  const { run } = await authority();
  await run('cert', 'node', 'n1');
  const { status, err } = await run('cert', 'renew', 'n1.crt', 'n2.crt');
  expect(err).toMatch(/^renewed .*n1\.crt and its private key.*\ncommitlog: .*n2\.crt cannot be read/);
  expect(status).toBe(2);
});

it('names the certificates that it has revoked before an error', async () => {
  const { run, read } = await authority();
  await run('cert', 'client', 'a', 'b');
  await run('cert', 'revoke', 'b');
  const { status, err } = await run('cert', 'revoke', 'a', 'b');
  expect(err).toMatch(new RegExp(`^revoked ${(await read('a.crt')).serialNumber}.*\ncommitlog: .*was revoked before`));
  expect(status).toBe(2);
});

it('revokes all certificates if one of them is named twice', async () => {
  const { run } = await authority();
  await run('cert', 'client', 'a', 'b');
  const result = await run('cert', 'revoke', 'a', 'a.crt', 'b');
  expect(result).toMatchObject({ status: 0, out: expect.stringContaining('revoked 2 certificates') });
});

it('inspect checks all issued certificates against the list in --crl', async () => {
  const { dir, run } = await authority();
  await run('cert', 'client', 'a', 'b');
  await run('cert', 'revoke', 'a');
  await copyFile(join(dir, 'ca/ca.crl'), join(dir, 'copied.crl'));
  await run('cert', 'revoke', 'b');
  const { out } = await run('cert', 'inspect', '--crl', 'copied.crl');
  expect(out).toMatch(/^ +a +revoked /m);
  expect(out).toMatch(/^ +b +good /m);
  expect(await run('cert', 'inspect', '--crl', 'nowhere.crl')).toMatchObject({
    status: 2,
    err: expect.stringContaining('nowhere.crl cannot be read'),
  });
});

it.each(['n'.repeat(65), 'node 2', '.', '..'])('refuses the node id %s before it issues a certificate', async (id) => {
  const { dir, run } = await authority();
  const result = await run('cert', 'node', 'n1', id);
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('expected 1 to 64 letters') });
  expect(await readdir(dir)).toEqual(['ca']);
});

it('refuses a cluster name that no node accepts before it creates a directory', async () => {
  const { dir, run } = await authority();
  const result = await run('cert', 'node', 'n1', '--cluster-name', 'Prod', '--out', 'nodes');
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('--cluster-name: expected 1 to 255') });
  expect(await readdir(dir)).toEqual(['ca']);
});

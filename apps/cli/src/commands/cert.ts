import type { Authority, Issued, IssuedBefore, ListedCertificates } from '@commitlog/auth';
import { hasErrorCode } from '@commitlog/runtime';
import type { Command } from 'commander';
import { requireValidSetting } from '../agent-settings.js';
import type { Inspected } from '../certificates/inspected.js';
import { certificatesIn, requireKeyOf } from '../certificates/pem.js';
import { offerContext } from '../contexts/context-file.js';
import { CommandError, exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { integer, listOf } from '../kinds.js';
import { requireGoing } from '../pause.js';
import { facts } from '../presentation/facts.js';
import { moment, some } from '../presentation/quantity.js';
import { table } from '../presentation/table.js';
import { makeDirectory, readBytes, requireAbsent } from '../small-file.js';

/** Loaded on demand: it takes longer to load than the rest of the program. */
const auth = () => import('@commitlog/auth');

/** Hosts of a node on this machine. */
const loopback = ['localhost', '127.0.0.1', '::1'];
const caDirDefault = 'ca';
const caDirOption = ['--ca-dir <dir>', 'directory of the certificate authority', caDirDefault] as const;
const daysMax = 3650;
const revocationsBytesMax = 16 * 1024 * 1024;

interface CertOptions {
  readonly caDir: string;
  readonly out: string;
  readonly days: number;
}

/**
 * Commands for a certificate authority (CA) in a directory, and the certificates that it issues.
 */
export function certCommands(parent: Command, invocation: Invocation): void {
  const cert = parent
    .command('cert')
    .helpCommand(false)
    .description('create a certificate authority (CA), and issue, renew and revoke certificates');
  authorityCommand(cert, invocation);
  nodeCommand(cert, invocation);
  clientCommand(cert, invocation);
  renewCommand(cert, invocation);
  revokeCommand(cert, invocation);
  inspectCommand(cert, invocation);
}

function authorityCommand(parent: Command, { world, pathOf, print }: Invocation): void {
  parent
    .command('ca')
    .description(
      'create a certificate authority (CA) in an empty directory: certificate ca.crt, private key ca.key, revocation list ca.crl',
    )
    .option(...caDirOption)
    .option('--name <name>', 'common name of the CA', 'Commitlog CA')
    .option('--days <number>', 'validity in days', integer(1), 3650)
    .addHelpText('after', '\nExample:\n  commitlog cert ca --ca-dir ca')
    .action(async ({ caDir, name, days }: CertOptions & { name: string }) => {
      const dir = pathOf(caDir);
      const { createAuthority } = await auth();
      // Finish despite a signal: a private key without its certificate blocks the next attempt.
      world.interruption();
      await createAuthority({ dir, name, days }, world);
      const files = { certificate: `${dir}/ca.crt`, key: `${dir}/ca.key`, revocations: `${dir}/ca.crl` };
      const text = `created "${name}" in ${dir}. Copy ca.crt to all nodes and clients. Keep ca.key here: servers do not need it\n`;
      print({ json: { name, dir, ...files }, text });
    });
}

function nodeCommand(parent: Command, invocation: Invocation): void {
  issuing(parent.command('node'))
    .description('issue certificates for nodes, each with a new private key: ID.crt and ID.key')
    .argument('<id...>', 'node ids: 1 to 64 letters, digits, ".", "_" or "-"')
    .option(
      '--host <name,…>',
      'DNS names and IP addresses at which clients reach the nodes (default: localhost,127.0.0.1,::1)',
      listOf((text) => text.split(',').map((host) => host.trim())),
    )
    .option('--cluster-name <name>', 'name of the cluster', 'commitlog')
    .addHelpText(
      'after',
      `
Every certificate also has the cluster's name as a DNS name, so that clients can verify all nodes by one name.

Examples:
  commitlog cert node n1 n2 n3                          three nodes on this machine
  commitlog cert node n1 --host n1.example.com,10.0.0.1`,
    )
    .action(async (ids: string[], options: CertOptions & { host?: readonly string[]; clusterName: string }) => {
      for (const id of ids) await requireValidSetting('node-id', id, 'node id');
      await requireValidSetting('cluster-name', options.clusterName);
      const hosts = [...new Set([...(options.host ?? loopback), ...sharedNames(options.clusterName)])];
      const orders = ids.map((nodeId) => ({
        name: nodeId,
        issue: (authority: Authority) =>
          authority.issue({ kind: 'node', cluster: options.clusterName, nodeId, hosts }, options),
      }));
      await issueAll(orders, options, invocation);
    });
}

/**
 * The DNS name that all nodes of a cluster share: the cluster's name, unless DNS does not allow it.
 */
function sharedNames(clusterName: string): readonly string[] {
  const label = '[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?';
  const isDnsName = new RegExp(`^(?=.{1,253}$)${label}(\\.${label})*$`).test(clusterName);
  return isDnsName && /[a-z]/.test(clusterName) ? [clusterName] : [];
}

function clientCommand(parent: Command, invocation: Invocation): void {
  issuing(parent.command('client'))
    .description('issue certificates for clients, each with a new private key: SUBJECT.crt and SUBJECT.key')
    .argument('<subject...>', 'names of the clients in the access-control policy')
    .addHelpText(
      'after',
      `
The first certificate is saved as a context, so that commands need no TLS flags: see \`commitlog context\`.

Example:
  commitlog cert client root orders-service`,
    )
    .action(async (subjects: string[], options: CertOptions) => {
      const orders = subjects.map((subject) => ({
        name: subject,
        issue: (authority: Authority) => authority.issue({ kind: 'client', subject }, options),
      }));
      await issueAll(orders, options, invocation);
      const [subject] = subjects;
      const { certificate, key } = pathsOf(subject!, options, invocation);
      const ca = `${invocation.pathOf(options.caDir)}/ca.crt`;
      await offerContext(subject!, { 'tls-ca': ca, 'tls-cert': certificate, 'tls-key': key }, invocation.world);
    });
}

function pathsOf(name: string, { out }: CertOptions, { pathOf }: Invocation) {
  const base = `${pathOf(out)}/${fileNameOf(name)}`;
  return { certificate: `${base}.crt`, key: `${base}.key` };
}

function issuing(command: Command): Command {
  return command
    .option(...caDirOption)
    .option('--out <dir>', 'directory for the new files', '.')
    .option('--days <number>', `validity in days, at most ${daysMax}`, integer(1), 90);
}

interface Order {
  readonly name: string;
  readonly issue: (authority: Authority) => Promise<Issued>;
}

async function issueAll(orders: readonly Order[], options: CertOptions, invocation: Invocation): Promise<void> {
  const { world, pathOf, print } = invocation;
  const authority = await openedAuthority(options.caDir, invocation);
  const out = pathOf(options.out);
  const placed = orders.map((order) => ({ ...order, paths: pathsOf(order.name, options, invocation) }));
  requireApart(placed);
  // Certificates are public, and each key has its own mode.
  await makeDirectory(out, world, 0o755);
  // Existing certificates may be in use, so they are never replaced. Checked before any is issued.
  for (const { paths } of placed) for (const path of Object.values(paths)) await requireAbsent(path, world);
  const { saveIssued } = await auth();
  const done: object[] = [];
  const lines = await changeEach(placed, invocation, async ({ name, issue, paths }) => {
    const issued = await issue(authority);
    await saveIssued(issued, paths, world);
    const { serialNumber, expiresMs } = issued;
    done.push({ name, ...paths, serialNumber, expires: moment(expiresMs) });
    return `${name}: ${paths.certificate} and its private key, valid until ${moment(expiresMs)}\n`;
  });
  print({ json: { certificates: done }, lines: done, text: lines.join('') });
}

/**
 * Changes certificates one after the other. A signal takes effect between two of them, so that each
 * key stays with its certificate. After a signal or a failure, the earlier changes stay in effect,
 * so their lines are printed before the error.
 *
 * @param change returns a line that says what it did
 * @returns the lines of all changes
 */
async function changeEach<T>(
  certificates: readonly T[],
  { world }: Invocation,
  change: (certificate: T) => Promise<string>,
): Promise<string[]> {
  const signal = world.interruption();
  const lines: string[] = [];
  try {
    for (const certificate of certificates) {
      requireGoing(signal);
      lines.push(await change(certificate));
    }
    return lines;
  } catch (error) {
    for (const line of lines) world.err.write(line);
    throw error;
  }
}

/** @throws CommandError `usage` when two certificates would be written to the same file */
function requireApart(placed: readonly (Pick<Order, 'name'> & { readonly paths: { readonly key: string } })[]): void {
  const names = new Map<string, string>();
  for (const { name, paths } of placed) {
    const other = names.get(paths.key);
    if (other !== undefined)
      throw new CommandError(
        'usage',
        `"${other}" and "${name}" would both have their private key in ${paths.key}. Issue them separately, with different --out`,
      );
    names.set(paths.key, name);
  }
}

async function openedAuthority(caDir: string, { world, pathOf }: Invocation): Promise<Authority> {
  const { openAuthority } = await auth();
  return openAuthority({ dir: pathOf(caDir) }, world);
}

/** Replaces characters that are not safe in a file name by `_`. */
function fileNameOf(name: string): string {
  return name.replace(/[^\p{L}\p{N}._@-]/gu, '_').replace(/^\.+/, '_');
}

function renewCommand(parent: Command, invocation: Invocation): void {
  const { world, pathOf, print } = invocation;
  parent
    .command('renew')
    .description('replace certificates and private keys by new ones with the same names; running nodes load them')
    .argument('<file...>', 'certificates (PEM); the private key of NAME.crt is NAME.key')
    .option(...caDirOption)
    .option('--days <number>', `validity in days, at most ${daysMax}`, integer(1), 90)
    .addHelpText('after', '\nExample:\n  commitlog cert renew n1.crt')
    .action(async (files: string[], { caDir, days }: CertOptions) => {
      const authority = await openedAuthority(caDir, invocation);
      const { saveIssued } = await auth();
      const done: object[] = [];
      const replaced: string[] = [];
      const lines = await changeEach(files, invocation, async (file) => {
        const certificate = pathOf(file);
        const [before] = await certificatesIn(certificate, world);
        const paths = { certificate, key: `${certificate.replace(/\.(crt|pem|cert)$/, '')}.key` };
        await requireKeyOf(before!, paths, world);
        const issued = await authority.renew(before!.serialNumber, { days });
        await saveIssued(issued, paths, world);
        const { serialNumber, expiresMs } = issued;
        done.push({ ...paths, serialNumber, replaced: before!.serialNumber, expires: moment(expiresMs) });
        replaced.push(before!.serialNumber);
        return `renewed ${certificate} and its private key, valid until ${moment(expiresMs)}\n`;
      });
      const one = replaced.length === 1;
      const text = `${lines.join('')}The previous ${one ? 'certificate stays' : 'certificates stay'} valid until ${one ? 'it expires' : 'they expire'}. If ${one ? 'its key' : 'their keys'} may have leaked: commitlog cert revoke ${replaced.join(' ')}\n`;
      print({ json: { certificates: done }, lines: done, text });
    });
}

interface RevokeOptions extends CertOptions {
  readonly all?: boolean;
}

function revokeCommand(parent: Command, invocation: Invocation): void {
  const { print } = invocation;
  parent
    .command('revoke')
    .description('revoke certificates: nodes that have the revocation list ca.crl refuse them')
    .argument(
      '[certificate...]',
      'names of the holders, files (PEM) or serial numbers; without any, the revocation list is renewed for another 30 days',
    )
    .option(...caDirOption)
    .option('--all', 'revoke all valid certificates of each holder')
    .addHelpText(
      'after',
      `
A renewed certificate does not replace the earlier one, which stays valid. A file or serial number revokes exactly that certificate,
and a warning names the holder's other valid ones. If a name has several, the command asks for a serial number, or for --all.

Examples:
  commitlog cert revoke old-laptop.crt
  commitlog cert revoke n1 --all
  commitlog cert revoke         run this monthly to renew the revocation list`,
    )
    .action(async (named: string[], { caDir, all = false }: RevokeOptions) => {
      const authority = await openedAuthority(caDir, invocation);
      const found: string[] = [];
      for (const each of named) found.push(...(await serialNumbersOf(each, { authority, isAll: all }, invocation)));
      // A holder and a file may name the same certificate.
      const revoked = [...new Set(found)];
      const list = authority.revocationsPath;
      await changeEach(revoked, invocation, async (serialNumber) => {
        await authority.revoke(serialNumber);
        return `revoked ${serialNumber}: ${list}\n`;
      });
      if (named.length === 0) await authority.refreshRevocations();
      const what = named.length === 0 ? 'renewed the list' : `revoked ${some(revoked.length, 'certificate')}`;
      const text = `${what}: ${list}. Copy it to the path in --tls-crl on every server, which reads it within 2 seconds\n`;
      const stillValid = await warnOfOthers(revoked, authority, invocation);
      print({ json: { revoked, list, stillValid }, text });
    });
}

/** Names the certificates with which the holders of revoked ones can still connect. */
async function warnOfOthers(
  revoked: readonly string[],
  authority: Authority,
  { world }: Invocation,
): Promise<string[]> {
  if (revoked.length === 0) return [];
  const issued = await authority.list();
  const holders = new Set(issued.filter(({ serialNumber }) => revoked.includes(serialNumber)).map(holderOf));
  const others = issued.filter((each) => holders.has(holderOf(each)) && isValid(each, world.clock.wallMs()));
  for (const other of others) {
    world.err.write(
      `commitlog: warning: ${holderOf(other)} can still connect with another certificate, valid until ${moment(other.expiresMs)}. To revoke it, too: commitlog cert revoke ${other.serialNumber}\n`,
    );
  }
  return others.map(({ serialNumber }) => serialNumber);
}

function isValid({ isRevoked, expiresMs }: IssuedBefore, nowMs: number): boolean {
  return !isRevoked && expiresMs > nowMs;
}

/**
 * The certificates that a user means by a serial number, a file or the name of a holder.
 *
 * @throws CommandError `usage` if a name has several valid certificates, which are then printed
 */
async function serialNumbersOf(
  named: string,
  { authority, isAll }: { readonly authority: Authority; readonly isAll: boolean },
  invocation: Invocation,
): Promise<readonly string[]> {
  const { world, pathOf } = invocation;
  if (/^[0-9A-Fa-f]{16,40}$/.test(named)) return [named.toUpperCase()];
  const issued = await authority.list();
  const byName = issued.filter(({ commonName, uris }) => commonName === named || uris.includes(named));
  const unknownHolder = (error: unknown): never => {
    if (!(error instanceof CommandError && hasErrorCode(error.cause, 'ENOENT'))) throw error;
    const message = `"${named}" is neither the holder of a certificate of this CA nor a file: \`commitlog cert inspect\` lists the holders`;
    throw new CommandError('unreadable-file', message, { path: pathOf(named), cause: error });
  };
  // A file is named by its path, or by a name that no holder has.
  const [certificate] = byName.length > 0 ? [] : await certificatesIn(pathOf(named), world).catch(unknownHolder);
  const own = issued.find(({ serialNumber }) => serialNumber === certificate?.serialNumber);
  if (certificate !== undefined && (own === undefined || !isAll)) return [certificate.serialNumber];
  const ofHolder = own === undefined ? byName : issued.filter((each) => holderOf(each) === holderOf(own));
  const valid = ofHolder.filter((each) => isValid(each, world.clock.wallMs()));
  // The authority explains why a certificate cannot be revoked.
  if (valid.length === 0) return [(own ?? ofHolder[0]!).serialNumber];
  if (valid.length === 1 || isAll) return valid.map(({ serialNumber }) => serialNumber);
  const rows = valid.map((each) => [each.serialNumber, moment(each.expiresMs), holderOf(each)]);
  world.err.write(table(['serial number', 'expires', 'holder'], rows));
  invocation.errorDetails = { serialNumbers: valid.map(({ serialNumber }) => serialNumber) };
  throw new CommandError(
    'usage',
    `${named} has ${valid.length} valid certificates: name the serial number of the one to revoke, or revoke all of them with --all`,
  );
}

function holderOf({ uris, commonName }: IssuedBefore): string {
  return uris[0] ?? commonName;
}

interface InspectOptions {
  readonly caDir: string;
  readonly crl: string | true | undefined;
}

function inspectCommand(parent: Command, invocation: Invocation): void {
  const { world, pathOf, print } = invocation;
  parent
    .command('inspect')
    .description('show identity and validity of certificates; exit status 1 if one is not valid')
    .argument('[file...]', 'certificates (PEM); without any, all certificates that the CA has issued')
    .option(...caDirOption)
    .option('--crl [file]', 'revocation list (default: ca.crl in --ca-dir, if it is there)')
    .addHelpText(
      'after',
      '\nExamples:\n  commitlog cert inspect n1.crt ca/ca.crt\n  commitlog cert inspect n1.crt --crl /etc/commitlog/ca.crl\n  commitlog cert inspect --ca-dir ca',
    )
    .action(async (named: string[], { caDir, crl }: InspectOptions) => {
      if (named.length === 0) return await listIssued({ caDir, crl }, invocation);
      const { inspected } = await import('../certificates/inspected.js');
      const revoked = await revocationsIn({ caDir, crl }, invocation);
      const found: (Inspected & { readonly file: string })[] = [];
      for (const file of named) {
        const path = pathOf(file);
        for (const each of await certificatesIn(path, world))
          found.push({ file: path, ...inspected(each, world, revoked) });
      }
      if (found.some(({ isGood }) => !isGood)) invocation.status = exitStatus.negative;
      const text = found.map(inWords).join('\n');
      print({ json: { certificates: found }, lines: found, text });
    });
}

/** The revocation lists to check. Only a list that the user names must be there. */
async function revocationsIn(
  { caDir, crl }: InspectOptions,
  { world, pathOf }: Invocation,
): Promise<ListedCertificates | undefined> {
  const path = typeof crl === 'string' ? pathOf(crl) : `${pathOf(caDir)}/ca.crl`;
  let content: Buffer;
  try {
    content = await readBytes(path, { bytesMax: revocationsBytesMax }, world);
  } catch (error) {
    if (crl === undefined && error instanceof CommandError && error.code === 'unreadable-file') return undefined;
    throw error;
  }
  const { readListedCertificates } = await auth();
  return readListedCertificates(content, path);
}

async function listIssued({ caDir, crl }: InspectOptions, invocation: Invocation): Promise<void> {
  const { world, pathOf, print } = invocation;
  const dir = pathOf(caDir);
  const authority = await openedAuthority(caDir, invocation);
  const listed = typeof crl === 'string' ? await revocationsIn({ caDir, crl }, invocation) : undefined;
  const issued = (await authority.list(listed)).map(({ expiresMs, uris, ...each }) => ({
    ...each,
    uris,
    expires: moment(expiresMs),
    isExpired: expiresMs <= world.clock.wallMs(),
  }));
  const rows = issued.map(({ commonName, uris, serialNumber, expires, isExpired, isRevoked }) => [
    uris[0] ?? commonName,
    isRevoked ? 'revoked' : isExpired ? 'expired' : 'good',
    expires,
    serialNumber,
  ]);
  const columns = ['holder', 'state', 'expires', 'serial number'];
  print({ json: { dir, certificates: issued }, lines: issued, text: table(columns, rows) });
}

function inWords({ file, identity, ...rest }: Inspected & { readonly file: string }): string {
  return facts([
    ['file', file],
    ['holder', identity],
    ['subject', rest.subject],
    ['issuer', rest.issuer],
    ['hosts', rest.hosts.join(', ') || 'none'],
    ['valid', `${rest.validFrom} to ${rest.expires}: ${rest.state}`],
    ['serial', rest.serialNumber],
  ]);
}

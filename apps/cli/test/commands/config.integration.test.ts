import { execFile } from 'node:child_process';
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { lastLine, type Result, scratch, typed } from '../command-line.js';

const yaml = 'node-id: n1\ninsecure: true\nretention:\n  max-age: 7 d\n';

describe('config show', () => {
  it('shows each setting and where it comes from', async () => {
    const { dir } = await scratch();
    await writeFile(join(dir, 'n1.yaml'), yaml);
    const environment = { COMMITLOG_TARGET_VOTERS: '5', COMMITLOG_SERVERS: 'a:1', COMMITLOG_DEADLINE: '1s' };
    const args = ['config', 'show', '--config', 'n1.yaml', '--listen', '127.0.0.1:7000'];
    const { status, out } = await typed(args, { cwd: dir, environment });
    expect(status).toBe(0);
    expect(out).toMatch(/^ {2}node-id +n1 +n1\.yaml:1$/m);
    expect(out).toMatch(/^ {2}listen +127\.0\.0\.1:7000 +--listen$/m);
    expect(out).toMatch(/^ {2}target-voters +5 +COMMITLOG_TARGET_VOTERS$/m);
    const json = await typed([...args, '--json'], { cwd: dir, environment });
    expect(lastLine(json.out).settings).toContainEqual({
      path: 'retention.max-age',
      value: '7 d',
      origin: 'n1.yaml:4',
    });
  });

  it('reads a pipe, and standard input', async () => {
    const { dir } = await scratch();
    const pipe = join(dir, 'pipe');
    await promisify(execFile)('mkfifo', [pipe]);
    const [fromPipe] = await Promise.all([typed(['config', 'show', '--config', pipe]), writeFile(pipe, yaml)]);
    expect(fromPipe).toMatchObject({ status: 0, out: expect.stringMatching(/retention\.max-age +7 d/) });
    const input = [Buffer.from(yaml.slice(0, 9)), Buffer.from(yaml.slice(9))];
    const fromInput = await typed(['config', 'validate', '--config', '-'], { input });
    expect(fromInput).toMatchObject({ status: 0, out: expect.stringMatching(/^valid: this would be node n1/) });
  });

  it('refuses a device that never ends', async () => {
    const { status, err } = await typed(['config', 'show', '--insecure', '--config', '/dev/zero']);
    expect({ status, err }).toEqual({ status: 2, err: 'commitlog: /dev/zero has more than 1048576 bytes\n' });
  });

  it('warns on standard error, and in JSON', async () => {
    const args = ['config', 'validate', '--insecure', '--node-id', 'n1', '--json'];
    const { status, out, err } = await typed(args, { environment: { COMMITLOG_SCRUB_EVERY: '86400000' } });
    const warning = expect.stringContaining('scrub.every');
    expect({ status, err }).toEqual({ status: 0, err: expect.stringMatching(/^commitlog: warning: .*scrub\.every/) });
    expect(lastLine(out)).toMatchObject({ isValid: true, warnings: [warning] });
  });

  it('lists all mistakes, with exit status 2', async () => {
    const { status, out, err } = await typed(['config', 'show', '--insecure', '--node-id', '..', '--colour', 'red']);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toMatch(/node-id \(--node-id\): expected 1 to 64 letters/);
    expect(err).toMatch(/--colour/);
  });

  it('names a missing file', async () => {
    const { status, err } = await typed(['config', 'show', '--config', '/nowhere/n1.yaml']);
    expect(status).toBe(2);
    expect(err).toBe('commitlog: /nowhere/n1.yaml cannot be read: it does not exist\n');
  });
});

const http = ['--http-addr', '127.0.0.1:0', '--http-tls-cert'];

describe('config validate', () => {
  async function secured() {
    const { dir } = await scratch();
    const run = (...args: string[]) => typed(args, { cwd: dir });
    await run('cert', 'ca');
    await run('cert', 'node', 'n1', 'n2');
    await run('acl', 'init', 'policy.csv');
    await run('keyring', 'generate', 'gossip.keyring');
    const files = {
      ...{ '--tls-ca': 'ca/ca.crt', '--tls-cert': 'n1.crt', '--tls-key': 'n1.key' },
      ...{ '--acl-policy': 'policy.csv', '--gossip-keyring': 'gossip.keyring' },
    };
    const validate = (...flags: string[]): Promise<Result> => {
      const unchanged = Object.entries(files).filter(([flag]) => !flags.includes(flag));
      return run('config', 'validate', ...unchanged.flat(), ...flags);
    };
    return { dir, run, validate };
  }

  it('reads every file as a start does, and names the node', async () => {
    const { validate } = await secured();
    const { status, out } = await validate('--listen', '10.0.0.1:7654');
    expect(out).toMatch(/^valid: this would be node n1; its files are valid: tls\.ca, tls\.cert, .*gossip\.keyring\n$/);
    expect(status).toBe(0);
  });

  it('warns about a certificate that other nodes would refuse', async () => {
    const { run, validate } = await secured();
    await run('cert', 'ca', '--ca-dir', 'other');
    const { status, out, err } = await validate('--tls-ca', 'other/ca.crt', '--json');
    expect(status).toBe(0);
    expect(err).toMatch(/^commitlog: warning: .*n1\.crt fails verification .* CA is not trusted.*check tls\.ca/);
    expect(lastLine(out).warnings).toHaveLength(1);
  });

  it.each([
    ['a key of another certificate', ['--tls-key', 'n2.key'], /n2\.key does not belong to the certificate/],
    ['another node than the certificate says', ['--node-id', 'n9'], /node-id is "n9", and .* certificate of "n1"/],
    ['another cluster', ['--cluster-name', 'other'], /no certificate of a node of cluster "other"/],
    ['a keyring that is none', ['--gossip-keyring', 'policy.csv'], /policy\.csv/],
    ['a policy that is none', ['--acl-policy', 'gossip.keyring'], /gossip\.keyring/],
    ['a file that is not there', ['--tls-crl', 'nowhere.crl'], /nowhere\.crl/],
    ['a missing certificate for HTTP', [...http, 'nowhere.crt', '--http-tls-key', 'n2.key'], /nowhere\.crt/],
    [
      'a key of another certificate for HTTP',
      [...http, 'n2.crt', '--http-tls-key', 'n1.key'],
      /n1\.key does not belong to the certificate in .*n2\.crt/,
    ],
    ['keys for tokens that are none', ['--http-token-keys', 'policy.csv'], /policy\.csv/],
  ])('refuses %s, with exit status 2', async (_, args, message) => {
    const { validate } = await secured();
    const { status, out, err } = await validate(...args);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toMatch(message);
  });

  it('refuses a keyring that all users can access, and accepts one that its group can read', async () => {
    const { dir, validate } = await secured();
    await chmod(join(dir, 'gossip.keyring'), 0o644);
    const { status, err } = await validate();
    expect(status).toBe(2);
    expect(err).toMatch(/gossip\.keyring.*chmod o-rwx/);
    await chmod(join(dir, 'gossip.keyring'), 0o440);
    expect(await validate()).toMatchObject({ status: 0, err: '' });
  });

  it.each([
    ['UTF-8 with a byte-order mark', (text: string) => Buffer.from(`\uFEFF${text}`)],
    ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ])('accepts files that an editor or shell of Windows has saved in %s', async (_, saved) => {
    const { dir, run, validate } = await secured();
    await run('keyring', 'generate', 'tokens.keyring');
    for (const name of [
      'ca/ca.crt',
      'ca/ca.crl',
      'n1.crt',
      'n1.key',
      'policy.csv',
      'gossip.keyring',
      'tokens.keyring',
    ]) {
      await writeFile(join(dir, name), saved(await readFile(join(dir, name), 'utf8')));
    }
    const tokens = ['--http-token-keys', 'tokens.keyring', '--tls-crl', 'ca/ca.crl'];
    const { status, err } = await validate(...tokens, '--http-addr', '127.0.0.1:0');
    expect({ status, err }).toEqual({ status: 0, err: '' });
  });
});

/** The answers that a real server does not give on request, from a mock on loopback. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import dns from 'node:dns';
import { once } from 'node:events';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { inspect, promisify } from 'node:util';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { checkAccess, putAndCompare, withRetries } from '../../src/index.js';
import { S3Bucket, type S3Components, type S3Settings } from '../../src/s3/index.js';
import { simulate } from '../world.js';
import { clearAwsVariables, environmentFor } from './environment.js';

beforeAll(clearAwsVariables);

async function mock(answer: (response: ServerResponse) => unknown = (response) => response.end()) {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    request.resume().on('end', () => answer(response));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const environment = { ...environmentFor(endpoint), AWS_SESSION_TOKEN: 'test-token' };
  const credentialChain = vi.fn<NonNullable<S3Components['credentialChain']>>(async () => ({
    accessKeyId: 'of-chain',
    secretAccessKey: 'secret',
  }));
  const open = (settings: Partial<S3Settings> = {}) =>
    new S3Bucket({ url: 's3://acme/p', ...settings }, { environment, credentialChain });
  const usedKeys = () => requests.map(({ headers }) => /Credential=([^/]+)/.exec(headers.authorization!)![1]);
  return { open, requests, usedKeys, endpoint, environment, credentialChain };
}

const failure = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });

it.each([
  [404, 'NoSuchKey', 'missing', 'does not exist'],
  [404, 'NoSuchBucket', 'settings', 'the bucket does not exist'],
  [403, 'AccessDenied', 'settings', 'allow s3:GetObject'],
  [403, 'SignatureDoesNotMatch', 'settings', 'secret key'],
  [400, 'ExpiredToken', 'settings', 'has expired'],
  [403, 'RequestTimeTooSkewed', 'settings', 'clock'],
  [403, 'InvalidObjectState', 'settings', 'storage class'],
  [301, 'PermanentRedirect', 'settings', 'set the region to eu-west-1'],
  [400, 'AuthorizationHeaderMalformed', 'settings', 'set the region to eu-west-1'],
  [403, 'SecondLevelDomainForbidden', 'settings', '--s3-addressing to host'],
  [400, 'KMS.DisabledException', 'settings', 'KMS key'],
  [400, 'BadDigest', 'temporary', 'intact'],
  [409, 'ConditionalRequestConflict', 'temporary', 'busy'],
  [500, 'InternalError', 'temporary', 'failing'],
  [503, 'SlowDown', 'temporary', 'SlowDown'],
  [501, 'NotImplemented', 'unsupported', 'does not implement'],
])('reports %i %s as %s, without credentials', async (status, name, code, text) => {
  const { open, requests } = await mock((response) => {
    const echo = JSON.stringify(response.req.headers);
    response.writeHead(status, { 'x-amz-bucket-region': 'eu-west-1' });
    response.end(`<Error><Code>${name}</Code><Message>${echo}</Message></Error>`);
  });
  const error = await open()
    .get('a')
    .catch((error: unknown) => error);
  expect(error).toMatchObject({ ...failure(code, text), url: 's3://acme/p/a' });
  expect(inspect(error, { depth: null, showHidden: true })).not.toMatch(/test-(access|secret|token)/);
  expect(requests).toHaveLength(1);
});

const refuse = (response: ServerResponse, status: number, code: string, message = '') =>
  response.writeHead(status).end(code && `<Error><Code>${code}</Code><Message>${message}</Message></Error>`);

it.each([
  [503, 'SlowDown', 'patience', 'patience'],
  [429, 'TooManyRequests', 'patience', 'patience'],
  [503, '', 'temporary', 'patience'],
  [500, 'InternalError', 'temporary', 'temporary'],
  [400, 'ExpiredToken', 'settings', 'patience'],
  [403, 'InvalidAccessKeyId', 'settings', 'temporary'],
  [403, 'AccessDenied', 'settings', 'settings'],
  [404, 'NoSuchBucket', 'settings', 'settings'],
  [404, '', 'settings', 'temporary'],
  [403, '', 'settings', 'temporary'],
  [302, '', 'settings', 'temporary'],
])('treats %i %s as %s at first, and as %s after a success', async (status, code, first, later) => {
  const { open, requests } = await mock((response) =>
    requests.length === 2 ? response.end() : refuse(response, status, code),
  );
  const bucket = open();
  const get = () => bucket.get('a').then(String, (error) => (error.needsPatience ? 'patience' : error.code));
  expect([await get(), await get(), await get()]).toEqual([first, '', later]);
});

it.each(['', 'hello', '<html><body>hello</body></html>', '<!doctype html><p>hello<br>'])(
  'takes the page "%s" neither for an empty bucket nor for a missing object',
  async (page) => {
    const openWith = async (status: number) => (await mock((response) => response.writeHead(status).end(page))).open();
    await expect((await openWith(200)).list()).rejects.toMatchObject(failure('settings', 'check the endpoint'));
    await expect((await openWith(404)).get('a')).rejects.toMatchObject(failure('settings', 'check the endpoint'));
    await expect((await openWith(502)).get('a')).rejects.toMatchObject({ code: 'temporary' });
  },
);

it('names the protocol if the endpoint has no TLS', async () => {
  const { open, endpoint } = await mock();
  await expect(open({ endpoint: endpoint.replace('http', 'https') }).list()).rejects.toMatchObject(
    failure('settings', 'http://'),
  );
});

it('refuses a listing that cannot be continued, and an ignored range', async () => {
  const { open } = await mock((response) =>
    response.end('<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>'),
  );
  await expect(open().list()).rejects.toMatchObject({ code: 'unsupported' });
  await expect(open().getRange('a', { at: 1, bytes: 500 })).rejects.toMatchObject({ code: 'unsupported' });
});

it('reports a broken body as temporary', async () => {
  const { open } = await mock((response) =>
    response.writeHead(200, { 'content-length': 99 }).write('<List', () => response.destroy()),
  );
  await expect(open().get('a')).rejects.toMatchObject({ code: 'temporary' });
  await expect(open().list()).rejects.toMatchObject({ code: 'temporary' });
});

it('ends a stalled body and its connection at the deadline', async () => {
  const { clock, components } = simulate();
  // This is more than the sockets buffer, so the callback runs while the client reads the body.
  const { open, requests } = await mock((response) =>
    response.write(Buffer.alloc(2 ** 24), () => clock.advance(600_000)),
  );
  await expect(withRetries(open(), { attempts: 1 }, components).get('a')).rejects.toThrow('no complete answer');
  await expect.poll(() => requests[0]!.socket.destroyed).toBe(true);
});

it('uploads with a signed Content-MD5, and without newer checksums', async () => {
  const { open, requests } = await mock();
  const content = Buffer.alloc(3_000_000, 'abc');
  await open().put('a', content);
  const { url, headers } = requests[0]!;
  expect(url).toMatch(/^\/acme\/p\/a\b/);
  expect(headers['content-md5']).toBe(createHash('md5').update(content).digest('base64'));
  expect(headers.authorization).toContain('content-md5');
  expect(Object.keys(headers).join()).not.toMatch(/checksum|expect/);
});

it('asks for encryption, and names the settings if an upload is denied', async () => {
  const { open, requests } = await mock((response) =>
    refuse(response, 403, 'AccessDenied', requests.length === 1 ? '' : 'may not perform kms:GenerateDataKey'),
  );
  await expect(open().put('a', Buffer.from('x'))).rejects.toThrow('demands encryption, set --s3-encryption');
  const encrypted = open({ encryption: 'aws:kms', kmsKey: 'alias/backup' });
  await expect(encrypted.put('a', Buffer.from('x'))).rejects.toThrow('cannot use the KMS key');
  expect(Object.keys(requests[0]!.headers).join()).not.toContain('encryption');
  expect(requests[1]!.headers).toMatchObject({
    'x-amz-server-side-encryption': 'aws:kms',
    'x-amz-server-side-encryption-aws-kms-key-id': 'alias/backup',
  });
});

it('puts the name of the bucket into the host on request', async () => {
  const { open, requests, endpoint } = await mock();
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementation(((_name: string, _options: object, done: (...args: unknown[]) => void) =>
      done(null, [{ address: '127.0.0.1', family: 4 }])) as never);
  onTestFinished(() => lookup.mockRestore());
  await open({ addressing: 'host', endpoint: endpoint.replace('127.0.0.1', 'localhost') }).get('a');
  expect(requests[0]!.headers.host).toMatch(/^acme\.localhost:/);
  expect(requests[0]!.url).toMatch(/^\/p\/a\b/);
});

it('trusts the checksum once the server has refused a wrong one', async () => {
  const { open, requests } = await mock((response) =>
    response.req.url!.includes('probe-checksum')
      ? refuse(response, 400, 'BadDigest')
      : response.end(
          response.req.url!.includes('list-type')
            ? '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>'
            : '',
        ),
  );
  const { components } = simulate();
  const bucket = withRetries(open({ uploadCheck: 'checksum' }), {}, components);
  for (const key of ['a', 'b']) await putAndCompare(bucket, key, Buffer.from('x'), {});
  expect(requests.map(({ method }) => method)).toEqual(['PUT', 'PUT', 'PUT']);
  // The check of the access still reads, and this server returns nothing.
  await expect(checkAccess(bucket, { access: 'write' }, components)).rejects.toMatchObject({ code: 'damaged' });
});

it('uploads nothing to a server that accepts a wrong checksum', async () => {
  const { open, requests } = await mock();
  await expect(open({ uploadCheck: 'checksum' }).put('a', Buffer.from('x'))).rejects.toMatchObject(
    failure('unsupported', '--s3-upload-check'),
  );
  expect(requests.map(({ method, url }) => `${method} ${url!.split('?')[0]}`)).toEqual([
    'PUT /acme/p/probe-checksum',
    'DELETE /acme/p/probe-checksum',
  ]);
});

it("notices rotated keys in a profile of AWS's chain", async () => {
  const { environment, usedKeys } = await mock();
  const dir = await mkdtemp(`${tmpdir()}/commitlog-credentials-`);
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', `${dir}/credentials`);
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(async () => {
    vi.useRealTimers();
    vi.unstubAllEnvs();
    await rm(dir, { recursive: true });
  });
  const bucket = new S3Bucket({ url: 's3://acme', credentials: 'aws' }, { environment });
  for (const key of ['first', 'second', 'third']) {
    await writeFile(`${dir}/credentials`, `[default]\naws_access_key_id = ${key}\naws_secret_access_key = secret\n`);
    await bucket.get('a');
    vi.advanceTimersByTime(3000);
  }
  expect(usedKeys()).toEqual(['first', 'first', 'third']);
});

it('uses the chain only on request, and does not quote its errors', async () => {
  const { open, environment, credentialChain, usedKeys } = await mock();
  environment.AWS_SECRET_ACCESS_KEY = '';
  await expect(open().get('a')).rejects.toMatchObject(failure('settings', 'set AWS_SECRET_ACCESS_KEY'));
  expect(credentialChain).not.toHaveBeenCalled();
  await open({ credentials: 'aws' }).get('a');
  expect(usedKeys()).toEqual(['of-chain']);
  credentialChain.mockRejectedValue(new Error('secret'));
  await expect(open({ credentials: 'aws' }).get('a')).rejects.toThrow(/^(?!.*secret).*found no credentials/);
});

it('follows the changes of a credentials file', async () => {
  const { open, usedKeys } = await mock();
  const dir = await mkdtemp(`${tmpdir()}/commitlog-credentials-`);
  onTestFinished(() => rm(dir, { recursive: true }));
  const file = `${dir}/credentials`;
  const bucket = open({ credentials: { file } });
  const getWith = (text: string) => writeFile(file, text, { mode: 0o600 }).then(() => bucket.get('a'));
  const profile = '[default]\r\naws_access_key_id = first\r\naws_secret_access_key = a/b=\r\n';
  await expect(bucket.get('a')).rejects.toMatchObject(failure('settings', file));
  await expect(getWith(profile + profile)).rejects.toMatchObject(failure('settings', 'one profile'));
  await getWith(profile);
  await expect(getWith('')).rejects.toMatchObject({ code: 'temporary' });
  await getWith('export AWS_ACCESS_KEY_ID="second"\nAWS_SECRET_ACCESS_KEY=c');
  expect(usedKeys()).toEqual(['first', 'second']);
  await chmod(file, 0o644);
  await expect(bucket.get('a')).rejects.toThrow('accessible to all users');
});

it('loads the library at the first request, and prints no warning', async () => {
  const { environment } = await mock();
  const program = `
    import { createRequire } from 'node:module';
    import { S3Bucket } from '@commitlog/bucket/s3';
    const isLoaded = () => Object.keys(createRequire(import.meta.url).cache).some((path) => path.includes('@aws-sdk'));
    const bucket = new S3Bucket({ url: 's3://acme' }, { environment: process.env });
    const before = isLoaded();
    await bucket.get('a');
    console.log(before + ' ' + isLoaded());`;
  clearAwsVariables();
  const args = ['--conditions=@commitlog/source', '--import=tsx', '--input-type=module', '--eval', program];
  const options = { cwd: import.meta.dirname, env: { ...process.env, ...environment } };
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, options);
  expect(stdout).toBe('false true\n');
  expect(stderr).not.toMatch(/aws/i);
});

import { nodeClock as clock, nodeRandom as random } from '@commitlog/runtime/node';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { checkAccess, withRetries } from '../../src/index.js';
import { S3Bucket, type S3Settings } from '../../src/s3/index.js';
import { bucketContract } from '../bucket.contract.js';
import { canStartS3Server, type S3Server, startS3Server } from './server.js';

const products = ['SeaweedFS', 'MinIO'] as const;

describe.skipIf(!products.every(canStartS3Server)).each(products)('%s (needs micromamba)', (product) => {
  let server: S3Server;
  beforeAll(async () => {
    server = await startS3Server({ product });
  }, 400_000);
  afterAll(() => server?.close());

  function open(url = server.newUrl(), variables: S3Server['environment'] = {}): S3Bucket {
    const bucket = new S3Bucket({ url }, { environment: { ...server.environment, ...variables } });
    onTestFinished(() => bucket.close());
    return bucket;
  }
  const check = (bucket: S3Bucket) => checkAccess(bucket, { access: 'write' }, { clock, random });

  bucketContract(() => withRetries(open(), {}, { clock, random }));

  it('does not list the objects of a longer prefix', async () => {
    const bucket = open();
    await open(`${bucket.url}x`).put('a', Buffer.from('x'));
    expect((await bucket.list()).objects).toEqual([]);
  });

  it('names a wrong access key, secret key or bucket', async () => {
    await expect(check(open(undefined, { AWS_ACCESS_KEY_ID: 'wrong' }))).rejects.toThrow('not know the access key');
    await expect(check(open(undefined, { AWS_SECRET_ACCESS_KEY: 'wrong' }))).rejects.toThrow(
      'secret key does not match',
    );
    await expect(check(open('s3://no-such-bucket/a'))).rejects.toThrow('the bucket does not exist');
  });

  const variants: Partial<S3Settings>[] = [{ uploadCheck: 'checksum' }, { encryption: 'AES256' }];
  // Only this server has a key.
  if (product === 'MinIO') variants.push({ encryption: 'aws:kms', kmsKey: 'test-key' });
  it.each(variants)('stores and reads with %j', async (settings) => {
    const bucket = new S3Bucket({ url: server.newUrl(), ...settings }, { environment: server.environment });
    onTestFinished(() => bucket.close());
    await check(bucket);
    expect((await bucket.list()).objects).toEqual([]);
  });

  // Only this server has a second user.
  it.each(product === 'SeaweedFS' ? [product] : [])('accepts read-only keys of %s only for reading', async () => {
    const reader = open(undefined, server.readOnlyEnvironment);
    await open(reader.url).put('a', Buffer.from('x'));
    await checkAccess(reader, { access: 'read' }, { clock, random });
    await expect(check(reader)).rejects.toThrow('allow s3:PutObject');
  });

  it('fails during an outage, and has its objects after a restart', async () => {
    const bucket = open();
    await bucket.put('a', Buffer.alloc(5000, 'x'));
    await server.stop();
    await expect(check(bucket)).rejects.toMatchObject({
      code: 'temporary',
      message: expect.stringContaining(server.endpoint),
    });
    await server.start();
    expect(await withRetries(bucket, {}, { clock, random }).get('a')).toEqual(Buffer.alloc(5000, 'x'));
  });
});

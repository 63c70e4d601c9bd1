import { expect, it } from 'vitest';
import { targetOf } from '../../src/s3/settings.js';

const url = 's3://acme';

it('prefers settings to specific variables, and those to general ones', () => {
  const general = { AWS_ENDPOINT_URL: 'http://127.0.0.1:1', AWS_DEFAULT_REGION: 'one', AWS_REGION: '' };
  const environment = { ...general, AWS_ENDPOINT_URL_S3: 'http://127.0.0.1:2', AWS_REGION: 'two' };
  const settings = { url, endpoint: 'http://127.0.0.1:3', region: 'three' };
  expect(targetOf({ url }, { environment: general })).toMatchObject({ endpoint: 'http://127.0.0.1:1', region: 'one' });
  expect(targetOf({ url }, { environment })).toMatchObject({ endpoint: 'http://127.0.0.1:2', region: 'two' });
  expect(targetOf(settings, { environment })).toMatchObject(settings);
});

it.each([{ endpoint: '127.0.0.1:9000' }, { endpoint: 'http://key:secret@127.0.0.1' }, { region: 'a/secret' }])(
  'refuses %j without quoting it',
  (settings) => {
    expect(() => targetOf({ url, ...settings }, { environment: {} })).toThrow(/^s3:\/\/acme: expected (?!.*secret)/);
  },
);

it.each([
  [{ addressing: 'host', endpoint: 'http://127.0.0.1:9000' }, 'found an IP address'],
  [{ addressing: 'host', endpoint: 'https://s3.test', url: 's3://a.b.c' }, 'needs a bucket name'],
  [{ kmsKey: 'alias/backup' }, 'needs --s3-encryption aws:kms'],
  [{ kmsKey: 'a\nb', encryption: 'aws:kms' }, 'the id, alias or ARN'],
] as const)('refuses %j', (settings, problem) => {
  expect(() => targetOf({ url, ...settings }, { environment: {} })).toThrow(problem);
});

import { expect, it } from 'vitest';
import { resolveConfiguration } from '../../src/index.js';
import { insecure, problemsOf } from './problems.js';

it('accepts a bucket and its server', () => {
  const flags = [...insecure, '--archive-url', 's3://acme/old/', '--s3-endpoint', 'http://127.0.0.1:9000'];
  expect(resolveConfiguration({ flags: [...flags, '--s3-encryption', 'AES256'] }).configuration).toMatchObject({
    's3.encryption': 'AES256',
    'archive.url': 's3://acme/old',
    's3.endpoint': 'http://127.0.0.1:9000',
    's3.credentials': 'environment',
  });
});

it.each([
  ['--archive-url=acme/old', /: expected s3:\/\/BUCKET .* got 'acme\/old'$/],
  ['--archive-url=s3://acme--x-s3', /: expected another bucket \(a directory bucket/],
  ['--archive-url=s3://id:SECRET@acme', /are separate settings, got '\(hidden\)'$/],
  ['--s3-endpoint=http://id:SECRET@127.0.0.1', /without a user, password or query, got '\(hidden\)'$/],
  ['--s3-credentials=id:SECRET', /one of environment, aws, got '\(hidden\)'$/],
  ['--s3-kms-key=alias/archive', /aws:kms, because s3.kms-key is set/],
  ['--s3-encryption=kms', /one of aes256, aws:kms/],
  ['--s3-credentials=aws --s3-credentials-file=keys', /remove one of the two/],
])('explains %s, and repeats no secret', (flags, expected) => {
  const problems = problemsOf({ flags: [...insecure, ...flags.split(' ')] });
  expect(problems).toEqual([expect.stringMatching(expected)]);
  expect(problems[0]).not.toContain('SECRET');
});

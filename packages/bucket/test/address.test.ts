import { expect, it } from 'vitest';
import { isBucketAddress, parseAddress } from '../src/index.js';

it.each([
  ['s3://acme', '', 's3://acme'],
  ['S3://acme/', '', 's3://acme'],
  ['s3://acme/a', 'a/', 's3://acme/a'],
  ['s3://acme/a b/%20/', 'a b/%20/', 's3://acme/a b/%20'],
])('parses %s', (text, prefix, url) => {
  expect(parseAddress(text)).toEqual({ bucket: 'acme', prefix, url });
});

it.each([
  ['s3:/acme', 'expected s3://BUCKET'],
  ['gs://acme', 'expected s3://BUCKET'],
  ['s3://localhost:9000/acme', 'set the endpoint'],
  ['s3://', 'bucket name'],
  ['s3://Acme', 'lowercase'],
  ['s3://acme--usw2-az1--x-s3', 'directory bucket'],
  ['s3://acme//a', 'expected a prefix'],
  ['s3://acme/a/../b', 'expected a prefix'],
  ['s3://key:hun/ter2@acme', /^s3:\/\/\.\.\.: expected an address without/],
])('explains what is wrong with %s', (text, message) => {
  expect(isBucketAddress(text)).toBe(true);
  expect(() => parseAddress(text)).toThrow(message);
});

it.each(['s3', './s3://a', '/var/backup', 'C://backup'])('takes %s for a path', (text) => {
  expect(isBucketAddress(text)).toBe(false);
});

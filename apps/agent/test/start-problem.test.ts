import { expect, it } from 'vitest';
import { resolveConfiguration } from '../src/index.js';
import { startProblem } from '../src/start-problem.js';

const { configuration } = resolveConfiguration({
  settings: {
    'node-id': 'n1',
    insecure: true,
    listen: '127.0.0.1:7000',
    'admin-addr': '127.0.0.1:7001',
    'external.listen': '127.0.0.1:7002',
    'http.addr': '127.0.0.1:7003',
    'kafka.listen': '127.0.0.1:7004',
    'kafka.external-listen': '127.0.0.2:7004',
  },
});

it.each([
  [
    { code: 'EADDRINUSE', port: 7000 },
    /^another program already uses the port of listen, 127\.0\.0\.1:7000: .*--listen$/,
  ],
  [{ code: 'EADDRINUSE', port: 7001 }, /^another program .* of admin-addr, 127\.0\.0\.1:7001: .*--admin-addr$/],
  [
    { code: 'EADDRINUSE', port: 7002 },
    /^another program .* of external\.listen, 127\.0\.0\.1:7002: .*--external-listen$/,
  ],
  [{ code: 'EADDRNOTAVAIL', port: 7000 }, /^listen is .* not an address of this machine: .*--advertise$/],
  [{ code: 'EADDRINUSE', port: 7003 }, /of http\.addr, 127\.0\.0\.1:7003: .*--http-addr$/],
  [{ code: 'EADDRINUSE', address: '127.0.0.1', port: 7004 }, /of kafka\.listen, 127\.0\.0\.1:7004: .*--kafka-listen$/],
  [{ code: 'EADDRINUSE', address: '127.0.0.2', port: 7004 }, /127\.0\.0\.2:7004: .*--kafka-external-listen$/],
  [{ code: 'EADDRNOTAVAIL', port: 7004 }, /^kafka\.listen is .*--kafka-advertise$/],
  [{ code: 'EADDRNOTAVAIL', port: 7001 }, /^admin-addr is .*: listen on 0\.0\.0\.0:7001$/],
  [{ code: 'EACCES', port: 7000 }, /^this user may not use port 7000/],
  [{ code: 'EACCES', path: '/data' }, /^this user has no permission for \/data/],
  [{ code: 'EROFS', path: '/data/a' }, /^\/data\/a is on a read-only file system/],
  [{ code: 'ENOTFOUND', hostname: 'n1.example' }, /^the host name n1\.example cannot be resolved/],
  [{}, /^the message$/],
])('explains %j', (system, sentence) => {
  expect(startProblem(Object.assign(new Error('the message'), system), configuration)).toMatch(sentence);
});

import { describe, expect, it } from 'vitest';
import { resolveConfiguration } from '../../src/index.js';
import { insecure, problemsOf, yaml } from './problems.js';

const tls = ['--tls-ca', 'a', '--tls-cert', 'b', '--tls-key', 'c', '--acl-policy', 'd'];

function parsed(path: string, ...flags: string[]): unknown {
  return (resolveConfiguration({ flags: [...insecure, ...flags] }).configuration as Record<string, unknown>)[path];
}

describe('resolveConfiguration', () => {
  it('takes flags first, then the environment, the file, and the defaults', () => {
    const flags = [...insecure, '--target-voters', '5'];
    const environment = { COMMITLOG_TARGET_VOTERS: '1', COMMITLOG_RETENTION_MAX_AGE: '2 d' };
    const file = yaml('target-voters: 3\nretention:\n  max-age: 1 d\n  max-bytes: 10 GiB\n');
    const { configuration, shown } = resolveConfiguration({ flags, environment, file });
    expect(configuration).toMatchObject({
      'target-voters': 5,
      'retention.max-age': 2 * 86_400_000,
      'retention.max-bytes': 10 * 2 ** 30,
      'segment.max-bytes': 2 ** 30,
    });
    expect(Object.fromEntries(shown.map(({ path, value, origin }) => [path, `${value} from ${origin}`]))).toMatchObject(
      {
        'target-voters': '5 from --target-voters',
        'retention.max-age': '2 d from COMMITLOG_RETENTION_MAX_AGE',
        'retention.max-bytes': '10 GiB from agent.yaml:4',
        'segment.max-bytes': '1 GiB from default',
      },
    );
  });

  it('takes settings of a program before all others', () => {
    const settings = { 'node-id': 'n1', insecure: true, join: ['a:1'] };
    const { configuration, shown } = resolveConfiguration({ settings, flags: ['--node-id', 'n2'] });
    expect(configuration).toMatchObject({ 'node-id': 'n1', join: [{ host: 'a', port: 1 }] });
    expect(shown).toContainEqual({ path: 'node-id', value: 'n1', origin: 'the program' });
    expect(problemsOf({ settings: { ...settings, colour: 'red' } })).toEqual([
      "colour (the program): expected the path of a setting, got 'red'",
    ]);
  });

  it('lists all mistakes at once, each with its path, origin and value', () => {
    const problems = problemsOf({
      flags: ['--insecure', '--node-id', '..', '--frobnicate', '--listen', '0.0.0.0:7000'],
      environment: { COMMITLOG_TARGET_VOTERS: '4', PATH: '/bin' },
      file: yaml('log-level: loud\nsegment:\n  max-bytes: 10 parsecs\n  colour: red\nbootstrap: maybe\n'),
    });
    expect(problems).toEqual([
      "--frobnicate (the command line): expected a flag that --help lists, got '--frobnicate'",
      "segment.colour (agent.yaml:4): expected the path of a setting that --help lists, got 'red'",
      'node-id (--node-id): expected 1 to 64 letters, digits, ".", "_" or "-", but not "." or "..", got \'..\'',
      "bootstrap (agent.yaml:5): expected true or false, got 'maybe'",
      "target-voters (COMMITLOG_TARGET_VOTERS): expected 1, 3 or 5, got '4'",
      `segment.max-bytes (agent.yaml:3): expected a size from 1 MiB to 2 GiB, such as "512 MiB" (units: B, kB, KiB, MB, MiB, GB, GiB, TB, TiB), got '10 parsecs'`,
      "log-level (agent.yaml:1): expected one of debug, info, warn, error, got 'loud'",
      "listen (--listen): expected a loopback address, such as 127.0.0.1:7654, because of insecure (or, to give every machine full access, insecure-remote), got '0.0.0.0:7000'",
    ]);
  });

  it('shows a duration or size with its unit, and warns of a duration without one', () => {
    const file = yaml('segment:\n  max-age: 604800\n  max-bytes: 1073741824\n');
    const { configuration, shown, warnings } = resolveConfiguration({ flags: insecure, file });
    expect(configuration['segment.max-age']).toBe(604_800);
    expect(shown).toContainEqual({ path: 'segment.max-age', value: '604800 ms', origin: 'agent.yaml:2' });
    expect(shown).toContainEqual({ path: 'segment.max-bytes', value: '1073741824 B', origin: 'agent.yaml:3' });
    expect(warnings).toEqual([
      'segment.max-age (agent.yaml:2) has no unit: 604800 is taken as milliseconds, which is 10.1 min. Write the unit',
    ]);
    expect(resolveConfiguration({ flags: insecure }).warnings).toEqual([]);
  });

  it.each([
    [{ flags: [...insecure, '--retention-max-age', '6m'] }, 'min for minutes'],
    [{ environment: { COMMITLOG_NEW_LOG_RETENTION_MAX_AGE: '604800' } }, 'a unit after the number, such as 30d'],
    [{ environment: { COMMITLOG_RETENTION_MAX_BYTES: '10' } }, 'a unit after the number, such as 10GiB'],
    [{ file: yaml('new-log-retention:\n  max-bytes: 50000000\n') }, 'a unit after the number, such as 10GiB'],
    [{ settings: { 'retention.max-age': 604_800 } }, 'a unit after the number, such as 30d'],
  ])('refuses a retention limit without a clear unit: %j', (sources, expected) => {
    expect(() => resolveConfiguration({ flags: insecure, ...sources })).toThrow(`expected ${expected}`);
  });

  it('takes a number of bytes from a program as a retention limit', () => {
    const settings = { 'retention.max-bytes': 2 ** 30, 'retention.max-age': '1h30m' };
    const { configuration } = resolveConfiguration({ flags: insecure, settings });
    expect(configuration).toMatchObject({ 'retention.max-bytes': 2 ** 30, 'retention.max-age': 5_400_000 });
  });
});

describe('paths', () => {
  const environment = { HOME: '/home/ada' };

  it.each(['~/log', '$HOME/log', '$' + '{HOME}/log'])('%s is in the home directory, in every source', (path) => {
    const expected = { 'data-dir': '/home/ada/log' };
    const flags = [...insecure, `--data-dir=${path}`];
    expect(resolveConfiguration({ flags, environment }).configuration).toMatchObject(expected);
    const file = yaml(`data-dir: ${path}`);
    expect(resolveConfiguration({ flags: insecure, environment, file }).configuration).toMatchObject(expected);
    const variables = { ...environment, COMMITLOG_DATA_DIR: path };
    expect(resolveConfiguration({ flags: insecure, environment: variables }).configuration).toMatchObject(expected);
  });

  it('keeps other paths as they are', () => {
    for (const path of ['data', '/var/~/log', './~', '~backup', '$HOMER/log']) {
      const { configuration } = resolveConfiguration({ flags: [...insecure, '--data-dir', path], environment });
      expect(configuration['data-dir']).toBe(path);
    }
  });

  it('asks for the whole path if HOME is not set', () => {
    expect(problemsOf({ flags: [...insecure, '--data-dir', '~/log'] })).toEqual([
      "data-dir (--data-dir): expected a whole path, because HOME is not set, got '~/log'",
    ]);
  });

  it('refuses bytes that are not UTF-8 instead of changing them', () => {
    const path = Buffer.from('caf\xe9', 'latin1').toString();
    expect(problemsOf({ flags: [...insecure, '--data-dir', path] })).toEqual([
      expect.stringMatching(/^data-dir .* in UTF-8, got/),
    ]);
  });
});

describe('addresses', () => {
  it('accepts names, IPv4 and IPv6, from a list and from text', () => {
    const flags = [...insecure, '--listen=[::1]:7000', '--join', 'a.example:1, 10.0.0.2:2'];
    expect(resolveConfiguration({ flags }).configuration).toMatchObject({
      listen: { host: '::1', port: 7000 },
      join: [
        { host: 'a.example', port: 1 },
        { host: '10.0.0.2', port: 2 },
      ],
    });
    const file = yaml('join: ["[fe80::1]:3", b:4]');
    expect(resolveConfiguration({ flags: insecure, file }).configuration.join).toEqual([
      { host: 'fe80::1', port: 3 },
      { host: 'b', port: 4 },
    ]);
  });

  it.each([
    [['--external-advertise', 'n1.example:1'], 'external.listen (not set): expected an address'],
    [['--external-listen', '0.0.0.0:1'], 'external.listen (--external-listen): expected a loopback address'],
    [['--external-listen', '127.0.0.1:7654'], 'external.listen (--external-listen): expected another port than listen'],
  ])('refuses an impossible address for clients outside: %j', (flags, problem) => {
    expect(problemsOf({ flags: [...insecure, ...flags] })).toEqual([expect.stringContaining(problem)]);
  });

  it('accepts the usual forms of all addresses and of loopback', () => {
    expect(parsed('admin-addr', '--admin-addr', ':7000')).toEqual({ host: '0.0.0.0', port: 7000 });
    expect(parsed('admin-addr', '--admin-addr', '*:7000')).toEqual({ host: '0.0.0.0', port: 7000 });
    expect(parsed('listen', '--listen', '[0:0:0:0:0:0:0:1]:7000')).toEqual({ host: '::1', port: 7000 });
  });

  it.each([
    ':7000',
    '*:7000',
    '10.0.0:1',
    '10.0.0.256:1',
    '010.0.0.1:1',
    '::1:7000',
    'http://a:1',
    'a',
    'a:0',
    'a:70000',
  ])('refuses %s as a node to join', (address) => {
    expect(problemsOf({ flags: [...insecure, '--join', address] })).toEqual([
      expect.stringMatching(/^join \(--join\): expected (host:port|a port from 1 to 65535)/),
    ]);
  });

  it('accepts a name to listen on, and a name to advertise', () => {
    const remote = [...tls, '--gossip-keyring', 'e'];
    expect(problemsOf({ flags: [...remote, '--listen', 'n1.example:1'] })).toEqual([]);
    expect(problemsOf({ flags: [...remote, '--listen', '0.0.0.0:1', '--advertise', 'n1.example:1'] })).toEqual([]);
    expect(problemsOf({ flags: [...remote, '--listen', '[::]:1', '--advertise', '10.0.0.1:1'] })).toEqual([]);
  });

  it.each([
    [['--listen', '0.0.0.0:1'], /^advertise \(not set\): expected the address or name that other nodes connect to/],
    [['--listen', ':1', '--advertise', '0.0.0.0:1'], /^advertise .* expected the address or name/],
    [['--listen', '10.0.0.1:1', '--advertise', '[::]:1'], /^advertise .* that other nodes can connect to/],
    [['--listen', '10.0.0.1:1', '--advertise', '[fd00::1]:1'], /^advertise .* an IPv4 address/],
    [['--listen', '10.0.0.1:7655', '--admin-addr', '0.0.0.0:7655'], /^admin-addr .* another port than listen/],
  ])('refuses %j, with which no node could start', (flags, message) => {
    expect(problemsOf({ flags: [...tls, '--gossip-keyring', 'e', ...flags] })).toEqual([
      expect.stringMatching(message),
    ]);
  });
});

describe('other values', () => {
  it('accepts origins of pages as browsers send them, and in no other form', () => {
    const origins = ['https://ops.example', 'http://10.0.0.2:7655', 'http://[::1]:7655'];
    expect(parsed('timeline.origins', '--timeline-origins', origins.join(', '))).toEqual(origins);
    const wrong = ['*', 'ops.example', 'https://ops.example/', 'https://Ops.example', 'ws://a', 'null', 'http://a;b'];
    for (const written of wrong) {
      expect(problemsOf({ flags: insecure, file: yaml(`timeline:\n  origins: ["${written}"]`) })).toEqual([
        expect.stringMatching(/^timeline\.origins \(agent\.yaml:2\): expected https:\/\/host or http:/),
      ]);
    }
  });

  it('accepts 0 as scrub.rate, and no negative size', () => {
    expect(['0', '100 kB'].map((rate) => parsed('scrub.rate', '--scrub-rate', rate))).toEqual([0, 100_000]);
    expect(problemsOf({ flags: [...insecure, '--scrub-rate=-1', '--scrub-every', '1 s'] })).toEqual([
      expect.stringMatching(/^scrub\.rate \(--scrub-rate\): expected a size from 0 to 1 TiB/),
      expect.stringMatching(/^scrub\.every \(--scrub-every\): expected a duration from 1 min to 366 d/),
    ]);
  });

  it('accepts words and booleans in upper case', () => {
    expect(parsed('log-level', '--log-level', 'WARN')).toBe('warn');
    expect(parsed('bootstrap', '--bootstrap', 'True')).toBe(true);
  });
});

describe('settings that depend on each other', () => {
  it('asks for TLS and access control', () => {
    expect(problemsOf({}).map((problem) => problem.split(' ')[0])).toEqual([
      'tls.ca',
      'tls.cert',
      'tls.key',
      'acl.policy',
    ]);
  });

  it('asks for a keyring if other machines can connect', () => {
    const flags = [...tls, '--listen', '10.0.0.1:7000'];
    expect(problemsOf({ flags })).toEqual([
      'gossip.keyring (not set): expected a file: gossip between machines must be encrypted, got nothing',
    ]);
    expect(problemsOf({ flags: [...flags, '--gossip-keyring', 'k'] })).toEqual([]);
  });

  it('lets other machines connect without TLS only with a second setting', () => {
    const flags = [...insecure, '--listen', '0.0.0.0:7000', '--advertise', 'box:7000'];
    expect(problemsOf({ flags })).toEqual([expect.stringMatching(/^listen .*insecure-remote/)]);
    expect(problemsOf({ flags: [...flags, '--insecure-remote'] })).toEqual([]);
    expect(problemsOf({ flags: [...tls, '--insecure-remote'] })).toEqual([expect.stringMatching(/^insecure-remote/)]);
  });

  it('refuses TLS together with insecure', () => {
    expect(problemsOf({ flags: [...insecure, '--tls-ca', 'a'] })).toEqual([expect.stringMatching(/^tls\.ca/)]);
  });

  it('refuses a heartbeat that is too slow for the election timeout', () => {
    expect(problemsOf({ flags: [...insecure, '--raft-heartbeat', '600 ms'] })).toEqual([
      expect.stringMatching(/^raft\.heartbeat .*at most half of raft\.election-timeout, which is 500 ms/),
    ]);
  });
});

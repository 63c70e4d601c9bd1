import { describe, expect, it } from 'vitest';
import { resolveConfiguration } from '../../src/index.js';
import { insecure, problemsOf, yaml } from './problems.js';

describe('the environment', () => {
  it.each([
    [
      'Kubernetes sets for Services named commitlog and commitlog-…',
      {
        COMMITLOG_SERVICE_HOST: '10.0.0.5',
        COMMITLOG_SERVICE_PORT: '7654',
        COMMITLOG_SERVICE_PORT_GRPC: '7654',
        COMMITLOG_PORT: 'tcp://10.0.0.5:7654',
        COMMITLOG_PORT_7654_TCP: 'tcp://10.0.0.5:7654',
        COMMITLOG_PORT_7654_TCP_PROTO: 'tcp',
        COMMITLOG_PORT_7654_TCP_PORT: '7654',
        COMMITLOG_PORT_7654_TCP_ADDR: '10.0.0.5',
        COMMITLOG_ADMIN_SERVICE_HOST: '10.0.0.5',
        COMMITLOG_METRICS_PORT: 'tcp://10.0.0.5:7655',
        COMMITLOG_RPC_PORT: 'tcp://10.0.0.5:8400',
        COMMITLOG_HEADLESS_SERVICE_PORT: '7654',
      },
    ],
    [
      'Docker sets for a linked container',
      { COMMITLOG_NAME: '/web/commitlog', COMMITLOG_ENV_NODE_VERSION: '20', COMMITLOG_ENV_COMMITLOG_NODE_ID: 'n2' },
    ],
    [
      'build servers and images set',
      {
        COMMITLOG_VERSION: '1',
        COMMITLOG_IMAGE: 'commitlog:1',
        COMMITLOG_TAG: 'v1',
        COMMITLOG_HOME: '/opt/commitlog',
        COMMITLOG_USER: 'commitlog',
        COMMITLOG_NODE_IP: '10.0.0.1',
        COMMITLOG_PASSWORD: 'secret',
        COMMITLOG_URL: 'http://a',
      },
    ],
    [
      'the command line and the tests read',
      { COMMITLOG_SERVERS: 'a:1', COMMITLOG_DEADLINE: '10s', COMMITLOG_OUTPUT: 'json', COMMITLOG_SEED: '1' },
    ],
  ])('ignores what %s', (_, environment) => {
    expect(problemsOf({ flags: insecure, environment })).toEqual([]);
  });

  it.each([
    ['COMMITLOG_DATADIR', 'COMMITLOG_DATA_DIR'],
    ['COMMITLOG_RETENTON_MAX_AGE', 'COMMITLOG_RETENTION_MAX_AGE'],
    ['commitlog_data_dir', 'COMMITLOG_DATA_DIR'],
    ['COMMIT_LOG_DATA_DIR', 'COMMITLOG_DATA_DIR'],
    ['COMMITLOG_NODE_NAME', 'COMMITLOG_NODE_ID'],
    ['COMMITLOG_CONFIG_FILE', 'COMMITLOG_CONFIG'],
  ])('refuses %s, without showing its value, and suggests %s', (name, suggestion) => {
    const [problem, ...others] = problemsOf({ flags: ['--insecure'], environment: { [name]: 'secret' } });
    expect(problem).toMatch(new RegExp(`^${name} \\(the environment\\): expected .*${suggestion}\\b`));
    expect([problem, ...others].join()).not.toContain('secret');
  });

  it("accepts a script's own variable, if the flag or the right variable is given", () => {
    const environment = { COMMITLOG_NODE_NAME: 'n1', COMMITLOG_DATADIR: 'a', COMMITLOG_DATA_DIR: 'a' };
    expect(problemsOf({ flags: insecure, environment })).toEqual([]);
    expect(problemsOf({ flags: insecure, environment: { COMMITLOG_CONFIG_FILE: 'a' }, file: yaml('') })).toEqual([]);
  });

  it('accepts quotes and line ends that an --env-file leaves in values', () => {
    const environment = { COMMITLOG_NODE_ID: '"n1"', COMMITLOG_INSECURE: 'true\r', COMMITLOG_JOIN: '' };
    expect(resolveConfiguration({ environment }).configuration).toMatchObject({ 'node-id': 'n1', insecure: true });
  });
});

describe('flags', () => {
  it('adds up lists that are given several times', () => {
    const flags = [...insecure, '--join', 'a:1', '--join=b:2,c:3'];
    const { configuration, shown } = resolveConfiguration({ flags });
    expect(configuration.join.map(({ host }) => host)).toEqual(['a', 'b', 'c']);
    expect(shown).toContainEqual({ path: 'join', value: 'a:1,b:2,c:3', origin: '--join' });
  });

  it('refuses a setting that is given twice with different values', () => {
    const flags = [...insecure, '--retention-max-age', '7d', '--retention-max-age', '1d'];
    expect(problemsOf({ flags })).toEqual([
      "retention.max-age (--retention-max-age): expected one value: --retention-max-age has already set 7d, got '1d'",
    ]);
    expect(problemsOf({ flags: [...insecure, ...insecure] })).toEqual([]);
  });

  it('asks for a value if one is missing', () => {
    expect(problemsOf({ flags: ['--node-id', '--insecure'] })).toEqual([
      expect.stringMatching(/^node-id \(--node-id\): expected 1 to 64 letters.*got nothing$/),
    ]);
  });

  it('suggests the flag that is probably meant', () => {
    expect(problemsOf({ flags: [...insecure, '--datadir', 'x', '-target-voters', '3'] })).toEqual([
      "--datadir (the command line): expected a flag that --help lists (did you mean --data-dir?), got '--datadir'",
      "-target-voters (the command line): expected a flag that --help lists (did you mean --target-voters?), got '-target-voters'",
    ]);
  });
});

describe('names of the older service', () => {
  it.each([
    ['node-name', 'node-id'],
    ['bind-addr', 'listen'],
    ['rpc-port', 'listen'],
    ['start-join-addrs', 'join'],
    ['acl-model-file', 'acl.model'],
    ['acl-mode-file', 'acl.model'],
    ['acl-policy-file', 'acl.policy'],
    ['server-tls-cert-file', 'tls.cert'],
    ['server-tls-key-file', 'tls.key'],
    ['server-tls-ca-file', 'tls.ca'],
    ['peer-tls-cert-file', 'tls.cert'],
    ['peer-tls-key-file', 'tls.key'],
    ['peer-tls-ca-file', 'tls.ca'],
    ['config-file', 'config'],
  ])('names the new name of %s, as a flag and in YAML', (older, path) => {
    const flag = `--${path.replace('.', '-')}`;
    expect(problemsOf({ flags: [...insecure, `--${older}`, 'x'] })).toEqual([
      `--${older} (the command line): expected ${flag}, the name of this setting in Commitlog, got '--${older}'`,
    ]);
    expect(problemsOf({ flags: insecure, file: yaml(`${older}: x`) })).toEqual([
      `${older} (agent.yaml:1): expected ${path}, the name of this setting in Commitlog, got 'x'`,
    ]);
  });
});

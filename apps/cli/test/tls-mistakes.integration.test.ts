import { createTestCluster } from '@commitlog/agent';
import { describe, expect, it, onTestFinished } from 'vitest';
import { secured } from './secured-node.js';

const certificates = (ca: string): string[] => ['--tls-ca', ca, '--tls-cert', 'root.crt', '--tls-key', 'root.key'];

// Both ways to connect: the admin service, and the SDK.
describe.each([['cluster status'], ['tail']])('%s names a TLS mistake at once, with exit status 2', (command) => {
  it.each([
    ['another CA', certificates('other/ca.crt'), /was not issued by a CA that this client trusts/],
    ['no certificates', ['--insecure'], /the server requires TLS/],
  ])('%s', async (_, flags, message) => {
    const { run, start } = await secured('127.0.0.1');
    const { address } = await start();
    const { status, err } = await run(...command.split(' '), '--servers', address, '--deadline', '10min', ...flags);
    expect({ status, err }).toEqual({ status: 2, err: expect.stringMatching(message) });
    expect(err).toMatch(/^commitlog: cannot connect to 127\.0\.0\.1:\d+: .*\n$/);
  });

  it('a name that is not in the certificate', async () => {
    const { run, start } = await secured('n1.example');
    const { address } = await start();
    const flags = ['--servers', address, '--deadline', '10min', ...certificates('ca/ca.crt')];
    const { status, err } = await run(...command.split(' '), ...flags);
    expect({ status, err }).toEqual({
      status: 2,
      err: expect.stringMatching(/certificate is for n1\.example, commitlog, not for 127\.0\.0\.1/),
    });
  });

  it('a server without TLS', async () => {
    const { run } = await secured('127.0.0.1');
    const cluster = await createTestCluster({ nodes: 1 });
    onTestFinished(() => cluster.stop());
    const flags = ['--servers', cluster.addresses[0]!, '--deadline', '10min', ...certificates('ca/ca.crt')];
    const { status, err } = await run(...command.split(' '), ...flags);
    expect({ status, err }).toEqual({ status: 2, err: expect.stringMatching(/the server does not use TLS/) });
  });
});

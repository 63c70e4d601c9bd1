import { type Agent, createAgent } from '@commitlog/agent';
import { onTestFinished } from 'vitest';
import { type Result, scratch, typed } from './command-line.js';

const silent = { debug() {}, info() {}, warn() {}, error() {} };

/** A CA with certificates for a node and a client, and a function that starts the node. */
export async function secured(...hosts: string[]) {
  const { dir } = await scratch();
  const run = (...args: string[]): Promise<Result> => typed(args, { cwd: dir });
  await run('cert', 'ca');
  await run('cert', 'ca', '--ca-dir', 'other');
  await run('cert', 'node', 'n1', '--host', hosts.join(','));
  await run('cert', 'client', 'root');
  await run('acl', 'init', 'policy.csv');
  /** The messages of the audit log. */
  const audited: string[] = [];
  const info = (_: unknown, message?: string): void => {
    if (message?.startsWith('audit: ')) audited.push(message);
  };
  const start = async (
    others: { readonly 'http.addr'?: string; readonly 'http.token-keys'?: string } = {},
  ): Promise<Agent> => {
    const tls = { 'tls.ca': `${dir}/ca/ca.crt`, 'tls.cert': `${dir}/n1.crt`, 'tls.key': `${dir}/n1.key` };
    const places = { 'data-dir': `${dir}/n1`, listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0' };
    const settings = { ...tls, ...places, ...others, 'acl.policy': `${dir}/policy.csv`, bootstrap: true };
    const agent = createAgent(settings, { logger: { ...silent, info } });
    onTestFinished(() => agent.stop());
    await agent.start();
    return agent;
  };
  return { dir, run, start, audited };
}

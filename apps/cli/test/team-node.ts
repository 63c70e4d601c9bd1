import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { type Commitlog, connect, text } from '@commitlog/client';
import { expect, onTestFinished } from 'vitest';
import { secured } from './secured-node.js';

const operator = ['admin', 'produce', 'consume', 'join'].map((action) => `root, *, ${action}`);
/** For the requests over HTTP that create forks. */
const forker = ['anonymous, *, admin', 'anonymous, *, consume', 'anonymous, a/secret, consume, deny'];

/** A node on which `root` may do everything, and `team` has these grants: `<name>, <action>`. */
export async function nodeWith(...grants: string[]) {
  const { dir, run, start, audited } = await secured('127.0.0.1');
  const rules = [...operator, ...forker, ...grants.map((grant) => `team, ${grant}`)];
  await writeFile(
    join(dir, 'policy.csv'),
    rules.map((rule) => `p, ${rule}${rule.endsWith('deny') ? '' : ', allow'}\n`).join(''),
  );
  await run('cert', 'client', 'team');
  await run('keyring', 'generate', 'tokens');
  const { address, httpUrl } = await start({ 'http.addr': '127.0.0.1:0', 'http.token-keys': `${dir}/tokens` });
  const clientOf = async (subject: string): Promise<Commitlog<string>> => {
    const tls = { ca: `${dir}/ca/ca.crt`, cert: `${dir}/${subject}.crt`, key: `${dir}/${subject}.key` };
    const client = await connect({ servers: address, tls, lazy: true, codec: text() });
    onTestFinished(() => client.close());
    return client;
  };
  const root = await clientOf('root');
  const create = async (...logs: string[]): Promise<void> => {
    for (const log of logs) {
      await root.logs.create(log);
      await root.log(log).append('tea');
    }
  };
  const fork = async (log: string, source: string): Promise<void> => {
    const [ca, headers] = [await readFile(`${dir}/ca/ca.crt`), { 'stream-forked-from': `/streams/${source}` }];
    const sent = request(`${httpUrl}/streams/${log}`, { method: 'PUT', ca, headers, agent: false }).end();
    const [response] = await once(sent, 'response');
    expect(response.resume().statusCode).toBe(201);
  };
  const get = async (path: string) => {
    const sent = request(`${httpUrl}${path}`, { ca: await readFile(`${dir}/ca/ca.crt`), agent: false }).end();
    const [response] = await once(sent, 'response');
    return `${response.resume().statusCode} ${response.headers['cache-control']}`;
  };
  /** @returns the status of the response */
  const send = async (method: string, path: string, token: string): Promise<number> => {
    const [ca, headers] = [await readFile(`${dir}/ca/ca.crt`), { authorization: `Bearer ${token}` }];
    const sent = request(`${httpUrl}${path}`, { method, ca, headers, agent: false }).end();
    return (await once(sent, 'response'))[0].resume().statusCode;
  };
  /** An action of the console, with a token that administers these names. */
  const act = async (action: string, ...logs: string[]): Promise<number> =>
    await send('POST', `/console/${action}`, (await root.logs.createToken({ logs, allow: 'admin' })).token);
  const flags = ['--servers', address, '--tls-ca', 'ca/ca.crt', '--tls-cert', 'team.crt', '--tls-key', 'team.key'];
  return {
    root,
    audited,
    team: await clientOf('team'),
    create,
    fork,
    get,
    send,
    act,
    run,
    runAsTeam: (...args: string[]) => run(...args, ...flags),
  };
}

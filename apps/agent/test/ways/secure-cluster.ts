import { appendFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiChannel, ChannelCredentials, type ServiceDefinition } from '@commitlog/api';
import { createAuthority, saveIssued, TokenKeys, Tokens } from '@commitlog/auth';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { vi } from 'vitest';
import { type Agent, createAgent } from '../../src/index.js';
import { wireTo } from '../kafka/wire.js';

export type SecureCluster = Awaited<ReturnType<typeof secureCluster>>;
type Subject = 'app' | 'root' | 'monitor' | 'team';

const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };
const logger = { debug() {}, info() {}, warn() {}, error() {} };
const policy = `p, root, *, *, allow
p, app, *, *, allow
p, app, forbidden, *, deny
p, app, denied, *, deny
p, anonymous, *, *, allow
p, anonymous, forbidden, *, deny
p, anonymous, denied, *, deny
p, monitor, *, describe, allow
p, monitor, forbidden, *, deny
p, team, group:*, *, allow
p, team, first/0, *, allow
p, team, bare, *, allow
p, team, plain/*, *, allow
p, team, holed/*, *, allow
p, team, holed/1, *, deny
p, team, shared/*, produce, allow
p, team, shared/*, consume, allow
p, team, own, *, allow
`;

export const until = (isDone: () => boolean | Promise<boolean>) => vi.waitUntil(isDone, { timeout: 120_000 });

/** Four nodes with mutual TLS, so that each log has a node without a replica. */
export async function secureCluster() {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-ways-'));
  const path = (name: string) => join(dir, name);
  const filesOf = (name: string) => ({ certificate: path(`${name}.crt`), key: path(`${name}.key`) });
  const authority = await createAuthority({ dir: path('ca'), name: 'test CA' }, world);
  const ca = await readFile(path('ca/ca.crt'));
  await writeFile(path('policy.csv'), policy);
  await writeFile(path('keyring'), `${'ab'.repeat(32)}\n`, { mode: 0o600 });
  await writeFile(path('tokens'), `${'cd'.repeat(32)}\n`, { mode: 0o600 });

  const agents: Agent[] = [];
  for (const nodeId of ['n1', 'n2', 'n3', 'n4']) {
    const { certificate, key } = filesOf(nodeId);
    const issued = await authority.issue({ kind: 'node', cluster: 'commitlog', nodeId, hosts: ['127.0.0.1'] });
    await saveIssued(issued, { certificate, key }, world);
    const any = '127.0.0.1:0';
    const settings = {
      ...{ 'tls.ca': path('ca/ca.crt'), 'tls.cert': certificate, 'tls.key': key, 'acl.policy': path('policy.csv') },
      ...{ listen: any, 'external.listen': any, 'admin-addr': any, 'http.addr': any, 'data-dir': path(nodeId) },
      ...{ 'gossip.keyring': path('keyring'), 'gossip.profile': 'local', 'voter.stable-for': '100 ms' },
      'kafka.listen': any,
      'http.token-keys': path('tokens'),
      'small-log.max-bytes': '64 KiB',
      ...(agents.length === 0 ? { bootstrap: true } : { join: [agents[0]!.address] }),
    } as const;
    agents.push(createAgent(settings, { logger }));
    await agents.at(-1)!.start();
  }
  const votersOf = ({ node }: Agent) =>
    [node.log, node.system.opened].map((group) => group?.member.status.configuration.configuration.voters.length);
  await until(() => agents.flatMap(votersOf).every((voters) => voters === 3));

  const credentialsOf = async (subject: string) => {
    const { certificate, key } = filesOf(subject);
    await saveIssued(await authority.issue({ kind: 'client', subject }), { certificate, key }, world);
    return ChannelCredentials.createSsl(ca, await readFile(key), await readFile(certificate));
  };
  const credentials = {
    app: await credentialsOf('app'),
    root: await credentialsOf('root'),
    monitor: await credentialsOf('monitor'),
    team: await credentialsOf('team'),
  };
  const tlsOf = async (subject: Subject) => ({
    ca,
    cert: await readFile(path(`${subject}.crt`)),
    key: await readFile(path(`${subject}.key`)),
  });
  const channels = new Map<string, ApiChannel>();
  const agent = new HttpsAgent({ ca, keepAlive: true });

  return {
    agents,
    /** Of the subject `app`. */
    tls: await tlsOf('app'),
    async tokenOf({ subject, ...rights }: { subject: Subject; logs?: string[]; allow?: string[] }) {
      const keys = await TokenKeys.open(path('tokens'), { ...world, onRefused() {} });
      const tokens = new Tokens({ cluster: 'commitlog' }, { ...world, keys });
      return (await tokens.create({ subject, ttlMs: 3_600_000, ...rights })).token;
    },
    addRule: (rule: string) => appendFile(path('policy.csv'), `${rule}\n`),
    client<S extends ServiceDefinition>(target: string, service: S, subject: Subject = 'app') {
      const key = `${subject} ${target}`;
      if (!channels.has(key)) {
        channels.set(key, new ApiChannel({ target, deadlineMs: 60_000 }, { credentials: credentials[subject] }));
      }
      return channels.get(key)!.client(service);
    },
    http: ({ httpUrl }: Agent, method: string, url: string, headers: Record<string, string> = {}, body = '') =>
      new Promise<IncomingMessage>((resolve, reject) => {
        request(`${httpUrl}${url}`, { method, headers, agent }, resolve).on('error', reject).end(body);
      }),
    kafka: async ({ kafkaAddress }: Agent, subject: Subject = 'app') =>
      wireTo(kafkaAddress!, { tls: await tlsOf(subject) }),
    async stop() {
      agent.destroy();
      for (const channel of channels.values()) channel.close();
      await Promise.all(agents.map((each) => each.stop()));
      await rm(dir, { recursive: true, maxRetries: 5 });
    },
  };
}

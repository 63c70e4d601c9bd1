import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Address } from '@commitlog/runtime';

const run = promisify(execFile);

/** Time that a busy machine may take for one command, and until all brokers are known. */
const waitMs = 120_000;

/** A client with a certificate, and what it should find. */
export interface KafkaCheck {
  /** The address that the client is given. */
  readonly bootstrap: string;
  /** The addresses that it must learn. */
  readonly brokers: readonly string[];
  /** A new partitioned log. */
  readonly topic: string;
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
  /** The file that the client sees as /etc/hosts. */
  readonly hosts: string;
}

/** Requires that kcat reaches each broker, produces, and consumes in a group. */
export async function expectKafka({ bootstrap, brokers, topic, tls, hosts }: KafkaCheck): Promise<void> {
  const settings = Object.entries({
    'security.protocol': 'ssl',
    'ssl.endpoint.identification.algorithm': 'https',
    'ssl.ca.location': tls.ca,
    'ssl.certificate.location': tls.cert,
    'ssl.key.location': tls.key,
  }).flatMap(([name, value]) => ['-X', `${name}=${value}`]);
  const kcat = async (broker: string, args: readonly string[], input = ''): Promise<string> => {
    const script = 'mount --bind "$0" /etc/hosts && exec kcat "$@"';
    const command = ['--mount', 'sh', '-c', script, hosts, '-b', broker, '-m', '30', ...settings, ...args];
    const done = run('unshare', command, { timeout: waitMs, killSignal: 'SIGKILL' });
    done.child.stdin!.end(input);
    return (await done).stdout;
  };

  const listed = async (): Promise<string[]> => {
    const metadata = JSON.parse(await kcat(bootstrap, ['-L', '-J'])) as { brokers: { name: string }[] };
    return metadata.brokers.map(({ name }) => name).sort();
  };
  // Nodes learn each other's addresses by gossip.
  const deadline = performance.now() + waitMs;
  while ((await listed()).length < brokers.length && performance.now() < deadline) await sleep(200);
  assert.deepEqual(await listed(), brokers);

  for (const broker of brokers) await kcat(broker, ['-P', '-t', topic, '-k', broker], `by ${broker}\n`);
  const group = ['-G', topic, '-X', 'auto.offset.reset=earliest', '-c', `${brokers.length}`, topic];
  const lines = (await kcat(bootstrap, group)).trim().split('\n');
  assert.deepEqual(
    lines.sort(),
    brokers.map((broker) => `by ${broker}`),
  );
}

/** Passes connections on until this process ends, as a published port does. */
export async function publishPort(from: Address, to: Address): Promise<void> {
  const server = createServer((client) => {
    const node = connect(to);
    client.on('error', () => node.destroy()).pipe(node);
    node.on('error', () => client.destroy()).pipe(client);
  });
  await once(server.listen(from), 'listening');
}

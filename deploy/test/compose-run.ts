/**
 * Runs the services of a Compose project (`$PROJECT`) that use our image (`$IMAGE`), and the client
 * commands in `$COMMANDS` and `$KAFKA_COMMANDS`. Each service has its own network address. The
 * caller has isolated this process.
 */

import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { chownSync, copyFileSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { Network, type Place } from '../../harness/cluster/network.js';
import { until } from '../../harness/cluster/waiting.js';
import { Container, type Volume } from './container.js';
import type { Image } from './image.js';
import { repository } from './isolated.js';
import { expectKafka, publishPort } from './kafka-client.js';
import { Prometheus } from './prometheus.js';

interface Service {
  readonly image: string;
  readonly entrypoint: readonly string[] | null;
  readonly command: readonly string[] | null;
  readonly environment?: Readonly<Record<string, string>>;
  readonly ports?: readonly { readonly host_ip: string; readonly published: string; readonly target: number }[];
  readonly volumes?: readonly { readonly source: string; readonly target: string; readonly read_only?: boolean }[];
}

interface Project {
  readonly services: Readonly<Record<string, Service>>;
  readonly configs: Readonly<Record<string, { readonly content: string }>>;
}

const targetsMs = 60_000;

const image = JSON.parse(process.env.IMAGE!) as Image;
// Compose writes a dollar sign as two.
const { services, configs } = JSON.parse(process.env.PROJECT!.replaceAll('$$', '$')) as Project;
const ours = Object.keys(services).filter((name) => services[name]!.image === 'commitlog');
const dir = mkdtempSync(join(tmpdir(), 'commitlog-compose-'));
const network = await Network.create(join(dir, 'network'));
const hosts = join(dir, 'hosts');
const places = new Map<string, Place>();
for (const name of ours) places.set(name, await network.placeOf(name));
writeFileSync(hosts, ['127.0.0.1 localhost\n', ...[...places].map(([name, { host }]) => `${host} ${name}\n`)].join(''));
// Prometheus runs outside of a container, and needs the names, too.
execFileSync('mount', ['--bind', hosts, '/etc/hosts']);

const node = new Map<string, Container>();
await succeeds('certificates');
for (const name of ['n1', 'n2', 'n3']) node.set(name, await start(name));
let last = '';
const clients = [...process.env.COMMANDS!.matchAll(/^(?:echo (\w+) \| )?docker compose .* client (.*)$/gm)];
for (const [, input, command] of clients) last = await succeeds('client', command!.split(' '), input && `${input}\n`);
if (last !== 'hello\n') throw new Error(`expected the record "hello", found ${JSON.stringify(last)}`);
if (process.env.KAFKA_COMMANDS !== undefined) await useKafka(process.env.KAFKA_COMMANDS);
// As in the next `docker compose up`.
await succeeds('certificates');

mkdirSync(join(dir, 'prometheus'));
copyFileSync(join(repository, 'deploy/helm/commitlog/files/alerts.yaml'), join(dir, 'prometheus/alerts.yaml'));
const prometheus = await Prometheus.start(join(dir, 'prometheus'), configs.prometheus!.content, 9090);
const reachesAll = async (): Promise<boolean> => (await prometheus.count('up == 1')) >= node.size;
await until('Prometheus reaches all nodes', reachesAll, { timeoutMs: targetsMs, pauseMs: 200 });
for (const [name, container] of node) {
  const status = await container.stop();
  if (status !== 0) throw new Error(`${name} ended with status ${status}: ${container.output}`);
}
// The kernel ends what is left with this process.
process.exit();

/** Runs the commands by the published ports, and then reaches each broker from both sides. */
async function useKafka(commands: string): Promise<void> {
  for (const name of node.keys()) {
    for (const { host_ip: host, published, target } of services[name]!.ports ?? []) {
      await publishPort({ host, port: Number(published) }, { host: places.get(name)!.host, port: target });
    }
  }
  const cwd = mkdtempSync(join(dir, 'user-'));
  for (const [, command] of commands.matchAll(/^docker compose run .* client (.*)$/gm)) {
    await succeeds('client', command!.split(' '));
  }
  for (const [, file] of commands.matchAll(/^docker compose cp n1:\/certificates\/(\S+) \.$/gm)) {
    copyFileSync(join(dir, 'volumes/certificates', file!), join(cwd, basename(file!)));
  }
  const script = commands.replaceAll(/^docker .*$/gm, '');
  const { stdout } = await promisify(execFile)('sh', ['-ec', script], { cwd, timeout: 120_000 });
  assert.equal(stdout, 'hello\n');

  const tls = { ca: join(cwd, 'ca.crt'), cert: join(cwd, 'root.crt'), key: join(cwd, 'root.key') };
  const sides = {
    inside: [...node.keys()].map((name) => `${name}:9092`),
    outside: [19092, 19093, 19094].map((port) => `localhost:${port}`),
  };
  for (const [topic, brokers] of Object.entries(sides)) {
    await succeeds('client', ['log', 'create', topic, '--partitions', '3']);
    await expectKafka({ topic, brokers, bootstrap: brokers[0]!, tls, hosts });
  }
}

function start(name: string, command?: readonly string[], input?: string): Promise<Container> {
  const { entrypoint, environment = {}, volumes = [], ...service } = services[name]!;
  return Container.start(image, places.get(name)!, {
    entrypoint: entrypoint ?? undefined,
    command: command ?? service.command ?? [],
    environment,
    volumes: [...volumes.map(volumeOf), { source: hosts, target: '/etc/hosts', isReadOnly: true }],
    input,
  });
}

/** Named volumes are directories, which belong to the user of the image. */
function volumeOf({ source, target, read_only: isReadOnly = false }: NonNullable<Service['volumes']>[number]): Volume {
  const path = join(dir, 'volumes', source);
  mkdirSync(path, { recursive: true });
  const [uid, gid] = image.config.User.split(':').map(Number);
  chownSync(path, uid!, gid!);
  return { source: path, target, isReadOnly };
}

/** @returns what the service has written */
async function succeeds(name: string, command?: readonly string[], input?: string): Promise<string> {
  const container = await start(name, command, input);
  const status = await container.ended();
  if (status === 0) return container.output;
  const nodes = [...node].map(([each, { output }]) => `${each}: ${output.slice(-2000)}`).join('\n');
  throw new Error(`${name} ${command?.join(' ')} ended with status ${status}: ${container.output}\n${nodes}`);
}

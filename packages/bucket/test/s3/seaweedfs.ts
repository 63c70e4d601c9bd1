import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '@commitlog/runtime/node';
import { run, type ServerProcesses, type ServerSettings } from './process.js';

interface Ports {
  readonly http: number;
  readonly grpc: number;
}

type Services = Readonly<Record<'master' | 'volume' | 'filer', Ports>>;

/**
 * Its storage holds back writes for its first 15 s. The S3 gateway is a process of its own, so that
 * a restart does not wait for that again.
 */
export async function seaweedFs(settings: ServerSettings): Promise<ServerProcesses> {
  const { program, dir, port, environment, readOnlyEnvironment, allowsUnsigned } = settings;
  const s3 = { ...(await newPorts()), http: port };
  const services = { master: await newPorts(), volume: await newPorts(), filer: await newPorts() };
  const identities = [identityOf(environment, ['Admin']), identityOf(readOnlyEnvironment, ['Read', 'List'])];
  if (allowsUnsigned) identities.push({ name: 'anonymous', actions: ['Read', 'List', 'Write'] });
  await writeFile(join(dir, 's3.json'), JSON.stringify({ identities }));
  return {
    storage: run([program, ...storageArguments(dir, services)], dir),
    startGateway: () => run([program, ...gatewayArguments(dir, s3, services)], dir),
    async cleanUp() {
      // No flag moves these sockets into the server's directory.
      for (const [name, { grpc }] of Object.entries(services)) {
        await rm(`/tmp/seaweedfs-${name}-grpc-${grpc}.sock`, { force: true });
      }
    },
  };
}

function identityOf(environment: ServerSettings['environment'], actions: readonly string[]): object {
  const { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey } = environment;
  return { name: accessKey, credentials: [{ accessKey, secretKey }], actions };
}

async function newPorts(): Promise<Ports> {
  const [http, grpc] = await freePorts(2);
  return { http: http!, grpc: grpc! };
}

function storageArguments(dir: string, services: Services): string[] {
  return [
    '-logtostderr',
    'server',
    `-dir=${dir}`,
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-master.telemetry=false',
    // Otherwise the only master waits 10 to 20 s for an election.
    '-master.peers=none',
    '-master.electionTimeout=500ms',
    '-master.volumeSizeLimitMB=1024',
    '-volume.max=100',
    '-volume.minFreeSpace=0',
    '-filer',
    `-filer.localSocket=${dir}/filer.sock`,
    ...Object.entries(services).flatMap(([name, { http, grpc }]) => [
      `-${name}.port=${http}`,
      `-${name}.port.grpc=${grpc}`,
    ]),
  ];
}

function gatewayArguments(dir: string, { http, grpc }: Ports, { filer }: Services): string[] {
  return [
    '-logtostderr',
    's3',
    '-ip.bind=127.0.0.1',
    `-port=${http}`,
    `-port.grpc=${grpc}`,
    '-port.iceberg=0',
    `-filer=127.0.0.1:${filer.http}.${filer.grpc}`,
    `-config=${dir}/s3.json`,
    `-localSocket=${dir}/s3.sock`,
  ];
}

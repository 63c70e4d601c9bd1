import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Something that a check needs is missing on this machine, and cannot be installed. */
export class MissingTool extends Error {}

interface Tool {
  /** Command that installs it on this machine, or in the current directory. */
  readonly install: string;
  /** Where it is in that directory. Default: on PATH. */
  readonly path?: string;
}

const kubernetes = condaPackages('kubernetes-server', 'kubernetes-client', 'etcd');

const tools = {
  buildah: { install: debianPackage('buildah') },
  'docker-compose': { install: condaPackages('docker-compose'), path: 'bin/docker-compose' },
  etcd: { install: kubernetes, path: 'bin/etcd' },
  helm: { install: condaPackages('kubernetes-helm'), path: 'bin/helm' },
  kcat: { install: debianPackage('kcat') },
  'kube-apiserver': { install: kubernetes, path: 'bin/kube-apiserver' },
  'kube-controller-manager': { install: kubernetes, path: 'bin/kube-controller-manager' },
  kubectl: { install: kubernetes, path: 'bin/kubectl' },
  mmdebstrap: { install: debianPackage('mmdebstrap') },
  pg_createcluster: { install: debianPackage('postgresql') },
  prometheus: { install: unpackedPackage('prometheus'), path: 'usr/bin/prometheus' },
  promtool: { install: unpackedPackage('prometheus'), path: 'usr/bin/promtool' },
  setfacl: { install: debianPackage('acl') },
} as const satisfies Readonly<Record<string, Tool>>;

function afterUpdate(command: string): string {
  return `{ ${command} || { apt-get update && ${command}; }; }`;
}

function debianPackage(name: string): string {
  return afterUpdate(`apt-get install -y --no-install-recommends ${name}`);
}

/** Unpacks a package without installing it, so that no service starts. */
function unpackedPackage(name: string): string {
  return `${afterUpdate(`apt-get download ${name}`)} && dpkg-deb -x ${name}_*.deb . && rm *.deb`;
}

function condaPackages(...names: readonly string[]): string {
  return `micromamba create -y -q -p "$PWD" -c conda-forge ${names.join(' ')}`;
}

/** Where Docker keeps its subcommands, which are programs of their own. */
const dockerPlugins = '/usr/libexec/docker/cli-plugins';

const installed = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'commitlog', 'tools');

/**
 * The path of a tool: that of this machine, or else one that is installed for these checks.
 *
 * @throws MissingTool if it cannot be installed
 */
export async function toolPath(name: keyof typeof tools): Promise<string> {
  const { install, path = '' }: Tool = tools[name];
  // Tools that come together share a directory.
  const dir = join(installed, createHash('sha256').update(install).digest('hex').slice(0, 16));
  const onPath = [...(process.env.PATH ?? '').split(delimiter), dockerPlugins].map((directory) =>
    join(directory, name),
  );
  const places = path === '' ? onPath : [...onPath, join(dir, path)];
  const find = (): string | undefined => places.find((place) => existsSync(place));
  const known = find();
  if (known !== undefined) return known;

  await mkdir(installed, { recursive: true });
  const unfinished = await mkdtemp(`${dir}-`);
  try {
    await run('sh', ['-c', install], { cwd: unfinished });
    await rename(unfinished, dir);
  } catch (error) {
    await rm(unfinished, { recursive: true, force: true });
    throw new MissingTool(`${name} cannot be installed: ${(error as Error).message.trim()}`);
  }
  const added = find();
  if (added === undefined) throw new MissingTool(`${name} was installed, but is not in ${places.join(', ')}`);
  return added;
}

/**
 * The programs of other systems and of earlier releases, in a cache directory outside of the source
 * tree. Each is built or downloaded once.
 */
import { execFile } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';

const cacheDirectory = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'commitlog');
const buildMsMax = 30 * 60_000;
const downloadMsMax = 5 * 60_000;

const exiting = new AbortController();
process.on('exit', () => exiting.abort());

/** Runs a program such as a compiler, which ends with this process. Returns its output. */
export async function runTool([command, ...args]: readonly string[], cwd?: string): Promise<string> {
  const options = {
    cwd,
    signal: exiting.signal,
    timeout: buildMsMax,
    maxBuffer: 2 ** 26,
    killSignal: 'SIGINT',
  } as const;
  const { stdout } = await promisify(execFile)(command!, args, options).catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ENOENT' ? new Error(`expected the command \`${command}\` on PATH: install it`) : error;
  });
  return stdout;
}

/** A program in Go, such as `{ name: 'etcd', module: 'go.etcd.io/etcd/server/v3', version }`. */
export interface GoProgram {
  readonly name: string;
  readonly module: string;
  readonly version: string;
}

export function builtPathOf({ name, version }: GoProgram): string {
  return join(cacheDirectory, 'tools', `${name}-${version}`, name);
}

/**
 * Builds a program from the Go module proxy, in a module that requires it: `go install` refuses
 * modules with `replace` directives, such as etcd.
 *
 * @throws Error without Go
 */
export async function buildWithGo({ name, module, version }: GoProgram): Promise<undefined> {
  await cached(`tools/${name}-${version}`, `building ${name} ${version} with Go`, async (cwd) => {
    await runTool(['go', 'mod', 'init', 'peer'], cwd);
    await runTool(['go', 'get', `${module}@v${version}`], cwd);
    await runTool(['go', 'build', '-o', name, module], cwd);
  });
}

/**
 * Installs a package from npm with everything that it needs.
 *
 * @param peers its optional peer dependencies, as `name@version`
 * @returns the directory with its `node_modules`
 */
export async function installFromNpm(name: string, version: string, peers: readonly string[] = []): Promise<string> {
  return await cached(`tools/${name.replace(/\W+/g, '-')}-${version}`, `installing ${name} ${version}`, async (cwd) => {
    await runTool(['npm', 'install', '--prefix', cwd, '--no-audit', '--no-fund', `${name}@${version}`, ...peers], cwd);
  });
}

/** Whether {@link download} can return that directory. */
export async function canDownload(name: string): Promise<boolean> {
  if (existsSync(join(cacheDirectory, 'tools', name)) || process.env.MAVEN_REPOSITORY) return true;
  return await runTool(['mvn', '--version']).then(
    () => true,
    () => false,
  );
}

/**
 * Downloads jars from the Maven repository at the address in MAVEN_REPOSITORY, or else with `mvn`.
 *
 * @param list lines with a SHA-256 checksum and a path, as `sha256sum` prints them
 * @returns the directory with the files
 */
export async function download(name: string, list: string): Promise<string> {
  const jars = list
    .trim()
    .split('\n')
    .map((line) => line.split(/\s+/) as [checksum: string, path: string]);
  return await cached(`tools/${name}`, `downloading ${name}`, async (directory) => {
    const paths = jars.map(([, path]) => path);
    await (process.env.MAVEN_REPOSITORY ? fetchJars : copyJarsWithMaven)(paths, directory);
    for (const [checksum, path] of jars) {
      const bytes = await readFile(join(directory, basename(path)));
      const got = createHash('sha256').update(bytes).digest('hex');
      if (got !== checksum) throw new Error(`${path}: expected the SHA-256 checksum ${checksum}, got ${got}`);
    }
  });
}

async function fetchJars(paths: readonly string[], directory: string): Promise<void> {
  for (const path of paths) {
    const response = await fetch(`${process.env.MAVEN_REPOSITORY}/${path}`, {
      signal: AbortSignal.timeout(downloadMsMax),
    });
    if (!response.ok) throw new Error(`${response.url}: expected a file, got the status ${response.status}`);
    await writeFile(join(directory, basename(path)), Buffer.from(await response.arrayBuffer()));
  }
}

async function copyJarsWithMaven(paths: readonly string[], cwd: string): Promise<void> {
  const dependencies = paths.map((path) => {
    const [, group, artifact, version] = /^(.+)\/([^/]+)\/([^/]+)\/[^/]+$/.exec(path)!;
    return `<dependency>
      <groupId>${group!.replaceAll('/', '.')}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>`;
  });
  const project = `<project>
    <modelVersion>4.0.0</modelVersion><groupId>peer</groupId><artifactId>peer</artifactId><version>1</version>
    <dependencies>${dependencies.join('')}</dependencies>
  </project>`;
  await writeFile(join(cwd, 'pom.xml'), project);
  const args = ['--batch-mode', '--quiet', 'dependency:copy-dependencies', `-DoutputDirectory=${cwd}`];
  await runTool(['mvn', ...args], cwd).catch((error: Error & { stdout?: string }) => {
    throw new Error(`expected MAVEN_REPOSITORY or a working \`mvn\`, got: ${error.stdout || error.message}`);
  });
}

/**
 * Fills a directory of the cache, if it does not exist.
 *
 * @returns its path
 */
export async function cached(name: string, what: string, fill: (directory: string) => Promise<void>): Promise<string> {
  const directory = join(cacheDirectory, name);
  if (existsSync(directory)) return directory;
  console.error(`${what}, once, into ${directory}`);
  // The sides of a benchmark may prepare the same tool at the same time.
  const draft = `${directory}.${randomUUID()}`;
  const removeDraft = (): void => rmSync(draft, { recursive: true, force: true });
  process.on('exit', removeDraft);
  try {
    await mkdir(draft, { recursive: true });
    await fill(draft);
    // Another run may have been faster.
    await rename(draft, directory).catch((error: unknown) => {
      if (!existsSync(directory)) throw error;
    });
    return directory;
  } finally {
    process.off('exit', removeDraft);
    removeDraft();
  }
}

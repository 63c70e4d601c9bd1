/**
 * The programs of other systems, in a cache directory outside of the source tree. Each is built or
 * downloaded once.
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
const cacheDirectory = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'commitlog', 'tools');
const buildMsMax = 30 * 60_000;
const downloadMsMax = 5 * 60_000;

/** A program in Go, such as `{ name: 'etcd', module: 'go.etcd.io/etcd/server/v3', version }`. */
export interface GoProgram {
  readonly name: string;
  readonly module: string;
  readonly version: string;
}

export function pathOf({ name, version }: GoProgram): string {
  return join(cacheDirectory, `${name}-${version}`, name);
}

/**
 * Builds a program from the Go module proxy, in a module that requires it: `go install` refuses
 * modules with `replace` directives, such as etcd.
 *
 * @throws Error without Go
 */
export async function build(program: GoProgram, signal: AbortSignal): Promise<void> {
  const { name, module, version } = program;
  await once(`${name}-${version}`, `building ${name} ${version} with Go`, async (cwd) => {
    const options = { cwd, signal, timeout: buildMsMax, maxBuffer: 2 ** 26, killSignal: 'SIGINT' } as const;
    const go = async (...args: readonly string[]): Promise<void> => {
      await run('go', args, options).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOENT') throw error;
        throw new Error(
          `${name} is built with Go, but there is no command \`go\`: install Go, or leave it out with --systems`,
        );
      });
    };
    await go('mod', 'init', 'peer');
    await go('get', `${module}@v${version}`);
    await go('build', '-o', name, module);
  });
}

/**
 * Installs a package from npm with everything that it needs.
 *
 * @returns the directory with its `node_modules`
 */
export async function install(name: string, version: string, signal: AbortSignal): Promise<string> {
  return await once(`${name.replace(/\W+/g, '-')}-${version}`, `installing ${name} ${version}`, async (cwd) => {
    await run('npm', ['install', '--prefix', cwd, '--no-audit', '--no-fund', `${name}@${version}`], {
      cwd,
      signal,
      timeout: downloadMsMax,
    });
  });
}

/** Whether {@link download} can return that directory. */
export async function canDownload(name: string): Promise<boolean> {
  if (existsSync(join(cacheDirectory, name)) || process.env.MAVEN_REPOSITORY) return true;
  return await run('mvn', ['--version']).then(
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
export async function download(name: string, list: string, signal: AbortSignal): Promise<string> {
  const jars = list
    .trim()
    .split('\n')
    .map((line) => line.split(/\s+/) as [checksum: string, path: string]);
  return await once(name, `downloading ${name}`, async (directory) => {
    const paths = jars.map(([, path]) => path);
    await (process.env.MAVEN_REPOSITORY ? fetchJars : copyJarsWithMaven)(paths, directory, signal);
    for (const [checksum, path] of jars) {
      const bytes = await readFile(join(directory, basename(path)));
      const got = createHash('sha256').update(bytes).digest('hex');
      if (got !== checksum) throw new Error(`${path}: expected the SHA-256 checksum ${checksum}, got ${got}`);
    }
  });
}

async function fetchJars(paths: readonly string[], directory: string, signal: AbortSignal): Promise<void> {
  for (const path of paths) {
    const response = await fetch(`${process.env.MAVEN_REPOSITORY}/${path}`, {
      signal: AbortSignal.any([signal, AbortSignal.timeout(downloadMsMax)]),
    });
    if (!response.ok) throw new Error(`${response.url}: expected a file, got the status ${response.status}`);
    await writeFile(join(directory, basename(path)), Buffer.from(await response.arrayBuffer()));
  }
}

async function copyJarsWithMaven(paths: readonly string[], cwd: string, signal: AbortSignal): Promise<void> {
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
  await run('mvn', args, { cwd, signal, timeout: buildMsMax }).catch((error: Error & { stdout?: string }) => {
    throw new Error(`expected MAVEN_REPOSITORY or a working \`mvn\`, got: ${error.stdout || error.message}`);
  });
}

/**
 * Fills a directory of the cache, if it does not exist.
 *
 * @returns its path
 */
export async function once(name: string, what: string, fill: (directory: string) => Promise<void>): Promise<string> {
  const directory = join(cacheDirectory, name);
  if (existsSync(directory)) return directory;
  console.error(`${what}, once, into ${directory}`);
  const draft = `${directory}.${process.pid}`;
  try {
    await mkdir(draft, { recursive: true });
    await fill(draft);
    // Another run may have been faster.
    await rename(draft, directory).catch((error: unknown) => {
      if (!existsSync(directory)) throw error;
    });
    return directory;
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

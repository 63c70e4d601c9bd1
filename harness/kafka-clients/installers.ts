/**
 * Installs Kafka's clients and tools into `~/.cache/commitlog/tools`, and compiles programs that
 * use them. Each installer returns the command that starts a program.
 */

import { createHash } from 'node:crypto';
import { copyFile, readdir, readFile, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cached, download, runTool } from '../tools/cache.js';
import { kafkaClassPath } from '../tools/kafka.js';

const goModule = pathOf('programs/go');
const nestPackages = [
  ...['common', 'core', 'microservices'].map((name) => `@nestjs/${name}@12.6.3`),
  ...['kafkajs@2.2.4', 'reflect-metadata@0.2.2', 'rxjs@7.8.2'],
];
/** It contains the sources of librdkafka, with the tests. */
const librdkafkaPackage = '@confluentinc/kafka-javascript@1.11.1';

/** These programs live for seconds, so a JVM should start quickly and stay small. */
export const javaFlags = [
  '-Xmx384m',
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  '-XX:-UsePerfData',
  `-Dlog4j2.configurationFile=${pathOf('programs/log4j2.properties')}`,
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
];

/** The absolute path of a file in this folder. */
export function pathOf(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url));
}

/** Kafka's jars, with those of its command line, Connect, MirrorMaker and Streams. */
export async function toolsClassPath(): Promise<string> {
  const { directory } = await jarsOf('tool-jars.sha256');
  return [await kafkaClassPath(), join(directory, '*')].join(delimiter);
}

/** Downloads the jars that a file in this folder lists with their checksums. */
export async function jarsOf(name: string): Promise<{ directory: string; versionOf(artifact: string): string }> {
  const list = await readFile(pathOf(name), 'utf8');
  return {
    directory: await download(`kafka-tools-${hashOf(list)}`, list),
    versionOf: (artifact) => new RegExp(`/${artifact}/([^/]+)/`).exec(list)![1]!,
  };
}

export function javaCommand(classPath: string, mainClass: string): string[] {
  return ['java', ...javaFlags, '-cp', classPath, mainClass];
}

/**
 * Compiles a source file whose class has the file's name. Its log goes to standard error.
 *
 * @param classPath default: Kafka's client and broker
 */
export async function javaProgram(source: string, classPath?: string): Promise<string[]> {
  const jars = classPath ?? (await kafkaClassPath());
  const name = basename(source, '.java');
  const key = hashOf(jars, await readFile(source, 'utf8'));
  const classes = await cached(`tools/${name}-${key}`, `compiling ${name}`, async (directory) => {
    await runTool(['javac', '-J-XX:TieredStopAtLevel=1', '-proc:none', '-cp', jars, '-d', directory, source]);
  });
  return javaCommand([classes, jars].join(delimiter), name);
}

/** The libraries for Node.js are development dependencies. */
export async function nodeProgram(name: string): Promise<string[]> {
  // With the hooks for CommonJS, the modules that @platformatic/kafka requires would load twice.
  return [process.execPath, '--import', import.meta.resolve('tsx/esm'), pathOf(`programs/${name}-main.ts`)];
}

/** @param requirements the file that lists the packages that the script can import */
export async function pythonProgram(
  script: string,
  requirements = pathOf('programs/requirements.txt'),
): Promise<string[]> {
  // `.python-version` chooses it only within the repository, and programs also run elsewhere.
  const python = (await runTool(['python3', '-c', 'import sys; print(sys.executable)'], pathOf('programs'))).trim();
  // Native modules fit only one version of Python.
  const key = hashOf(await runTool([python, '--version']), await readFile(requirements, 'utf8'));
  const packages = await cached(`tools/kafka-python-${key}`, 'installing the clients for Python', async (directory) => {
    await runTool([python, '-m', 'pip', 'install', '--quiet', '--target', directory, '-r', requirements]);
  });
  return ['env', `PYTHONPATH=${packages}`, python, '-B', '-u', script];
}

/**
 * Builds a program in the module `programs/go`.
 *
 * @param args of `go`, without the output file. Default: the module's own program
 */
export async function goProgram(args: readonly string[] = ['build', '.']): Promise<string[]> {
  const sources = await Promise.all(
    (await readdir(goModule)).sort().map((name) => readFile(join(goModule, name), 'utf8')),
  );
  const built = await cached(`tools/kafka-go-${hashOf(...args, ...sources)}`, 'building with Go', async (directory) => {
    const [verb, ...rest] = args;
    await runTool(['go', verb!, '-C', goModule, '-buildvcs=false', '-o', join(directory, 'program'), ...rest]);
  });
  return [join(built, 'program')];
}

/** The directory with the sources of a package that `programs/go` requires. */
export async function goPackageDirectory(name: string): Promise<string> {
  return (await runTool(['go', 'list', '-C', goModule, '-f', '{{.Dir}}', name])).trim();
}

/** NestJS is no development dependency, so its program runs in a project of its own. */
export async function nestProgram(source: string): Promise<{ command: string[]; version: string[] }> {
  const key = hashOf(...nestPackages, await readFile(source, 'utf8'));
  const project = await cached(`tools/nestjs-${key}`, 'installing NestJS', async (cwd) => {
    await runTool(['npm', 'install', '--prefix', cwd, '--no-audit', '--no-fund', '--ignore-scripts', ...nestPackages]);
    await writeFile(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions: { experimentalDecorators: true } }));
    await copyFile(source, join(cwd, 'main.mts'));
  });
  const node = ['env', '-C', project, process.execPath];
  return {
    command: [...node, '--import', import.meta.resolve('tsx'), 'main.mts'],
    version: [...node, '-p', "require('./node_modules/@nestjs/microservices/package.json').version"],
  };
}

/** The sources of librdkafka, with its libraries and `tests/test-runner` built in them. */
export async function librdkafkaSources(): Promise<string> {
  const sources = 'package/deps/librdkafka';
  const built = await cached(`tools/librdkafka-${hashOf(librdkafkaPackage)}`, 'building librdkafka', async (cwd) => {
    const archive = (await runTool(['npm', 'pack', '--silent', librdkafkaPackage], cwd)).trim();
    await runTool(['tar', '-xzf', archive, sources], cwd);
    // Without optimization, the build is several times faster.
    const without = ['optimization', 'debug-symbols', 'curl', 'gssapi', 'lz4-ext'].map((name) => `--disable-${name}`);
    await runTool(['./configure', '--no-download', ...without], join(cwd, sources));
    const make = ['make', `-j${availableParallelism()}`, '-C'];
    for (const goal of [['src'], ['src-cpp'], ['tests', 'test-runner']]) {
      await runTool([...make, ...goal], join(cwd, sources));
    }
  });
  return join(built, sources);
}

function hashOf(...texts: readonly string[]): string {
  return createHash('sha256').update(texts.join('\0')).digest('hex').slice(0, 16);
}

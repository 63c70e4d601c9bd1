/**
 * Installs Kafka's clients and tools into `~/.cache/commitlog/tools`, and compiles programs that
 * use them. Each installer returns the command that starts a program.
 */

import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cached, download, runTool } from '../tools/cache.js';
import { kafkaClassPath } from '../tools/kafka.js';

const goModule = pathOf('programs/go');

/** These programs live for seconds, so a JVM should start quickly and stay small. */
export const javaFlags = [
  '-Xmx384m',
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  '-XX:-UsePerfData',
  `-Dlog4j2.configurationFile=${pathOf('programs/log4j2.properties')}`,
];

/** The absolute path of a file in this folder. */
export function pathOf(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url));
}

/** Kafka's jars, with those of its command line, Connect, MirrorMaker and Streams. */
export async function toolsClassPath(): Promise<string> {
  const list = await readFile(pathOf('tool-jars.sha256'), 'utf8');
  const tools = await download(`kafka-tools-${hashOf(list)}`, list);
  return [await kafkaClassPath(), join(tools, '*')].join(delimiter);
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

/** The script can import the packages of `programs/requirements.txt`, such as `confluent_kafka`. */
export async function pythonProgram(script: string): Promise<string[]> {
  const requirements = pathOf('programs/requirements.txt');
  // Native modules fit only one version of Python.
  const key = hashOf(await runTool(['python3', '--version']), await readFile(requirements, 'utf8'));
  const packages = await cached(`tools/kafka-python-${key}`, 'installing the clients for Python', async (directory) => {
    await runTool(['python3', '-m', 'pip', 'install', '--quiet', '--target', directory, '-r', requirements]);
  });
  return ['env', `PYTHONPATH=${packages}`, 'python3', '-B', '-u', script];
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

function hashOf(...texts: readonly string[]): string {
  return createHash('sha256').update(texts.join('\0')).digest('hex').slice(0, 16);
}

/**
 * Installs Kafka's clients and tools into `~/.cache/commitlog/tools`, and compiles programs that
 * use them. Each installer returns the command that starts a program.
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { kafkaClassPath } from '../bench/peers/kafka.js';
import { download, once } from '../bench/peers/programs.js';

const installMsMax = 30 * 60_000;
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
export async function toolsClassPath(signal: AbortSignal): Promise<string> {
  const list = await readFile(pathOf('tool-jars.sha256'), 'utf8');
  const tools = await download(`kafka-tools-${hashOf(list)}`, list, signal);
  return [await kafkaClassPath(signal), join(tools, '*')].join(delimiter);
}

export function javaCommand(classPath: string, mainClass: string): string[] {
  return ['java', ...javaFlags, '-cp', classPath, mainClass];
}

/**
 * Compiles a source file whose class has the file's name. Its log goes to standard error.
 *
 * @param classPath default: Kafka's client and broker
 */
export async function javaProgram(source: string, signal: AbortSignal, classPath?: string): Promise<string[]> {
  const jars = classPath ?? (await kafkaClassPath(signal));
  const name = basename(source, '.java');
  const key = hashOf(jars, await readFile(source, 'utf8'));
  const classes = await once(`${name}-${key}`, `compiling ${name}`, async (directory) => {
    await run(['javac', '-J-XX:TieredStopAtLevel=1', '-proc:none', '-cp', jars, '-d', directory, source], signal);
  });
  return javaCommand([classes, jars].join(delimiter), name);
}

/** The script can import the packages of `programs/requirements.txt`, such as `confluent_kafka`. */
export async function pythonProgram(script: string, signal: AbortSignal): Promise<string[]> {
  const requirements = pathOf('programs/requirements.txt');
  // Native modules fit only one version of Python.
  const key = hashOf(await run(['python3', '--version'], signal), await readFile(requirements, 'utf8'));
  const packages = await once(`kafka-python-${key}`, 'installing the clients for Python', async (directory) => {
    await run(['python3', '-m', 'pip', 'install', '--quiet', '--target', directory, '-r', requirements], signal);
  });
  return ['env', `PYTHONPATH=${packages}`, 'python3', '-B', '-u', script];
}

/**
 * Builds a program in the module `programs/go`.
 *
 * @param args of `go`, without the output file. Default: the module's own program
 */
export async function goProgram(signal: AbortSignal, args: readonly string[] = ['build', '.']): Promise<string[]> {
  const sources = await Promise.all(
    (await readdir(goModule)).sort().map((name) => readFile(join(goModule, name), 'utf8')),
  );
  const built = await once(`kafka-go-${hashOf(...args, ...sources)}`, 'building with Go', async (directory) => {
    const [verb, ...rest] = args;
    await run(['go', verb!, '-C', goModule, '-buildvcs=false', '-o', join(directory, 'program'), ...rest], signal);
  });
  return [join(built, 'program')];
}

/** The directory with the sources of a package that `programs/go` requires. */
export async function goPackageDirectory(name: string, signal: AbortSignal): Promise<string> {
  return (await run(['go', 'list', '-C', goModule, '-f', '{{.Dir}}', name], signal)).trim();
}

/** @returns the standard output */
async function run([command, ...args]: readonly string[], signal: AbortSignal): Promise<string> {
  const options = { signal, timeout: installMsMax, maxBuffer: 2 ** 26 };
  const { stdout } = await promisify(execFile)(command!, args, options).catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ENOENT' ? new Error(`expected the command \`${command}\` on PATH: install it`) : error;
  });
  return stdout;
}

function hashOf(...texts: readonly string[]): string {
  return createHash('sha256').update(texts.join('\0')).digest('hex').slice(0, 16);
}

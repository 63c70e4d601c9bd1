/** The commands and flags of a tree, as its command line defines them. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { compileFunction } from 'node:vm';
import * as commander from 'commander';
import { build, type Plugin } from 'esbuild';

/** Each way to call the command line, such as `commitlog log list --json`, and what it requires. */
interface Commands {
  readonly offered: readonly string[];
  readonly required: readonly string[];
}

export async function commandBreaks(release: string, tree: string): Promise<string[]> {
  const released = await commandsOf(release);
  // A removed export may be the reason. The other comparisons name it.
  const current = await commandsOf(tree).catch((error: unknown) => String(error));
  if (typeof current === 'string') return [`commitlog: does not load: ${current}`];
  const isNewlyRequired = (use: string): boolean =>
    !released.required.includes(use) && released.offered.includes(use.replace(/ (--\S+|\(argument \d+\))$/, ''));
  return [
    ...released.offered.filter((use) => !current.offered.includes(use)).map((use) => `${use}: is gone`),
    ...current.required.filter(isNewlyRequired).map((use) => `${use}: is now required`),
  ];
}

/** Runs the command line of a tree up to the point where it would parse its arguments. */
async function commandsOf(tree: string): Promise<Commands> {
  let commands: Commands | undefined;
  class Described extends commander.Command {
    override async parseAsync(): Promise<this> {
      commands = describe(this, this.name());
      return this;
    }
  }
  const program = await load(join(tree, 'apps/cli/src/program.ts'), (name) =>
    name === 'commander' ? { ...commander, Command: Described } : library(name),
  );
  await program.run([], { version: '0.0.0', environment: {}, err: {} });
  if (commands === undefined) throw new Error(`expected the command line of ${tree} to call commander's parseAsync`);
  return commands;
}

/** Bundles a module with the packages of its tree, and evaluates it. */
async function load(
  path: string,
  libraryOf: (name: string) => unknown,
): Promise<{ run(args: string[], world: object): Promise<number> }> {
  const { outputFiles } = await build({
    entryPoints: [path],
    bundle: true,
    write: false,
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    conditions: ['@commitlog/source'],
    define: { 'import.meta.url': JSON.stringify(pathToFileURL(path)) },
    plugins: [withoutLibraries],
    logLevel: 'silent',
  });
  const module = { exports: {} as never };
  compileFunction(outputFiles[0]!.text, ['module', 'require'])(module, libraryOf);
  return module.exports;
}

const withoutLibraries: Plugin = {
  name: 'without-libraries',
  setup(build) {
    build.onResolve({ filter: /^[^./]/ }, ({ path }) =>
      path.startsWith('@commitlog/') ? undefined : { external: true },
    );
  },
};

const require = createRequire(import.meta.url);

/**
 * A release may import a library that this clone no longer has. It needs none to define its
 * commands.
 */
function library(name: string): unknown {
  try {
    require.resolve(name);
  } catch {
    return {};
  }
  return require(name);
}

/** A variadic argument counts as this many. No command has more. */
const argumentsMax = 4;

function describe(command: commander.Command, path: string): Commands {
  const [offered, required] = [[path], [] as string[]];
  for (const option of command.options) {
    const value =
      option.required || option.optional ? [' <value>', ...(option.argChoices ?? []).map((each) => ` ${each}`)] : [];
    const forms = option.required ? value : ['', ...value];
    for (const flag of [option.long, option.short])
      if (flag) offered.push(...forms.map((form) => `${path} ${flag}${form}`));
    if (option.mandatory) required.push(`${path} ${option.long}`);
  }
  const args = command.registeredArguments;
  const count = args.at(-1)?.variadic ? argumentsMax : args.length;
  for (let index = 0; index < count; index++) {
    offered.push(`${path} (argument ${index + 1})`);
    if (args[index]?.required) required.push(`${path} (argument ${index + 1})`);
  }
  for (const child of command.commands) {
    for (const name of [child.name(), ...child.aliases()]) {
      const below = describe(child, `${path} ${name}`);
      offered.push(...below.offered);
      required.push(...below.required);
    }
  }
  return { offered, required };
}

import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import { agentCommand } from './commands/agent.js';
import { type ConnectionOptions, refuseMisspelledVariables } from './connection.js';
import { chosenContext } from './contexts/context-file.js';
import { CommandError, exitStatus, isExpected, statusOf } from './errors.js';
import { translated } from './familiar-forms.js';
import { type Format, formatNamed, formats, type Invocation, printed } from './invocation.js';
import { type Call, carriedFlags, makeRunnable } from './printed-commands.js';
import { refuseContradictions } from './repeated-options.js';
import { type World, withText } from './world.js';

const footer = `
Results go to standard output, messages to standard error. COMMITLOG_OUTPUT sets the default of --output.

Exit status:
  0    success
  1    a check found a problem, or the answer is no
  2    wrong usage, invalid input, or a disk that fails or is full
  3    the cluster did not answer in time; you can run the command again
  4    the cluster refused the request
  130  interrupted
`;

interface GlobalOptions {
  readonly cwd?: string;
  readonly json?: boolean;
  readonly output?: Format;
}

/**
 * Runs one command line, without the program's own name.
 *
 * @returns the exit status
 */
export async function run(args: readonly string[], world: World): Promise<number> {
  const program = rootCommand(world);
  let flags: Call['flags'] = new Map();
  const runnable = (text: string): string => makeRunnable(text, { program, commandName: world.commandName, flags });
  const { out } = world;
  const err = withText(world.err, runnable);
  let toYaml: (value: unknown) => string = JSON.stringify;
  let running = program;
  const invocation: Invocation = {
    world: { ...world, err },
    pathOf: (path) => {
      const { cwd } = program.opts<GlobalOptions>();
      if (path === '') throw emptyPath(running);
      return world.absolutePath(inHome(path, world), cwd && inHome(cwd, world));
    },
    format: 'table',
    print: (result) => out.write(printed({ ...result, text: runnable(result.text) }, invocation, toYaml)),
    status: exitStatus.done,
  };
  program.hook('preAction', async (_, command) => {
    running = command;
    if (command.options.some(({ long }) => long === '--context')) {
      const context = await chosenContext(command.opts<ConnectionOptions>().context, world);
      if (context !== undefined) invocation.context = context;
      refuseMisspelledVariables(command, world.environment);
    }
    // Only now, because advice must not name a context that does not exist.
    flags = carriedFlags(command);
    invocation.format = formatOf(program.opts<GlobalOptions>(), world);
    if (invocation.format === 'yaml') toYaml = (await import('./presentation/yaml.js')).toYaml;
  });
  // After a power loss, the cluster waits for its nodes to load.
  if (args[0] === 'agent') agentCommand(program, invocation);
  else (await import('./commands/all.js')).addCommands(program, invocation);
  refuseContradictions(program);
  pointToHelp(program, world.commandName);

  try {
    await program.parseAsync(translated(args, program), { from: 'user' });
    return invocation.status;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? exitStatus.done : exitStatus.refused;
    if (!isExpected(error)) throw error;
    err.write(`commitlog: ${error.message}\n`);
    // A program that reads JSON gets JSON for errors, too.
    if (invocation.format !== 'table') {
      const { code, message } = error;
      invocation.print({ json: { error: { code, message, ...invocation.errorDetails } }, text: '' });
    }
    return statusOf(error);
  }
}

/** After an error, each command names its help in one line. */
function pointToHelp(command: Command, name: string): void {
  command.showHelpAfterError(`See ${name} --help`);
  for (const child of command.commands) pointToHelp(child, `${name} ${child.name()}`);
}

/** The error for an empty path. It names the flag, unless the path is an argument. */
function emptyPath(command: Command): CommandError {
  const flag = command.options.find(
    (option) => /[<[](file|dir)[>\]]/.test(option.flags) && command.getOptionValue(option.attributeName()) === '',
  );
  const message = 'expected a path, found an empty string. Is a variable not set? The current directory is "."';
  return new CommandError('usage', flag === undefined ? message : `${flag.long}: ${message}`);
}

/** A shell leaves the `~` of `--tls-ca=~/ca.crt` to the command. */
function inHome(path: string, { environment }: World): string {
  return environment.HOME && /^~(\/|$)/.test(path) ? `${environment.HOME}${path.slice(1)}` : path;
}

function rootCommand({ out, err, version }: World): Command {
  return (
    new Command('commitlog')
      .description('A distributed commit log.')
      .version(version, '-V, --version', 'print the version')
      .option('-C, --cwd <dir>', 'directory for relative paths (default: the current directory)')
      .addOption(
        new Option('-o, --output <form>', 'format of results (default: table)').choices(formats).argParser(format),
      )
      .option('--json', 'same as --output json: one JSON object, on the last line')
      .helpOption('-h, --help', 'print help for a command')
      .helpCommand(false)
      // Subcommands inherit each of these settings.
      .exitOverride()
      .configureHelp({ showGlobalOptions: true })
      .configureOutput({
        writeOut: (text) => out.write(text),
        writeErr: (text) => err.write(text),
        outputError: (text, write) =>
          write(text.replace(/^error: /, 'commitlog: ').replace(/\.?\n\((Did you mean .*)\)/, '. $1')),
        getOutHasColors: () => out.hasColors,
        getErrHasColors: () => err.hasColors,
      })
      .addHelpText('after', footer)
  );
}

function format(text: string): Format {
  const named = formatNamed(text);
  if (named !== undefined) return named;
  throw new InvalidArgumentError(`Allowed choices are ${formats.join(', ')}.`);
}

/** @throws CommandError `usage` */
function formatOf({ json, output }: GlobalOptions, { environment }: World): Format {
  if (json) {
    if (output === undefined || output === 'json') return 'json';
    throw new CommandError('usage', `--json and --output ${output} contradict each other: leave one of them out`);
  }
  if (output !== undefined) return output;
  const written = environment.COMMITLOG_OUTPUT || 'table';
  const format = formatNamed(written);
  if (format !== undefined) return format;
  throw new CommandError('usage', `COMMITLOG_OUTPUT is "${written}", expected one of ${formats.join(', ')}`);
}

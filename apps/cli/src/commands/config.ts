import type { ResolvedConfiguration } from '@commitlog/agent';
import type { Command } from 'commander';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { table } from '../presentation/table.js';
import { readArgument } from '../small-file.js';

const fileBytesMax = 1024 * 1024;

const examples = `
Examples:
  commitlog config show --config n1.yaml
  commitlog config validate --config n1.yaml --listen 10.0.0.1:7654
  helm template … | commitlog config validate --config -`;

/** Loaded on demand, because it contains a whole server. */
const agent = () => import('@commitlog/agent');

export function configCommands(parent: Command, invocation: Invocation): void {
  const config = parent
    .command('config')
    .helpCommand(false)
    .description("inspect a node's configuration without running it");
  agentSettings(config, 'show')
    .description('show each setting of a node and where it comes from')
    .action(async (args: string[]) => {
      const { shown, warnings } = await read(args, invocation);
      const rows = shown.map(({ path, value, origin }) => [path, value, origin]);
      const columns = ['setting', 'value', 'source'];
      invocation.print({ json: { settings: shown, warnings }, lines: shown, text: table(columns, rows) });
    });
  agentSettings(config, 'validate')
    .description("check a node's settings and the files that they name, as a start does; changes nothing")
    .action((args: string[]) => validate(args, invocation));
}

/** A command with the arguments of `commitlog agent`. */
function agentSettings(parent: Command, name: string): Command {
  return parent
    .command(name)
    .usage('[--config FILE] [--SETTING VALUE …]')
    .allowUnknownOption()
    .allowExcessArguments()
    .argument('[settings...]', 'flags of `commitlog agent`')
    .addHelpText('after', examples);
}

async function validate(args: readonly string[], invocation: Invocation): Promise<void> {
  const { world, pathOf, print } = invocation;
  const { configuration, warnings: ofSettings } = await read(args, invocation);
  const warnings = [...ofSettings];
  const onWarning = (warning: string): void => {
    warnings.push(warning);
    world.err.write(`commitlog: warning: ${warning}\n`);
  };
  const named = [
    ...(['tls.ca', 'tls.cert', 'tls.key', 'tls.crl', 'acl.model', 'acl.policy'] as const),
    ...(['gossip.keyring', 'http.tls-cert', 'http.tls-key', 'http.token-keys'] as const),
  ];
  const absolute = named.flatMap((path) => {
    const file = configuration[path];
    return file === undefined ? [] : [[path, pathOf(file)] as const];
  });
  const { preflight } = await agent();
  const { clock, random } = world;
  const { nodeId } = await refusing(() =>
    preflight({ ...configuration, ...Object.fromEntries(absolute) }, { files: world.files, clock, random, onWarning }),
  );
  const files = absolute.map(([setting, path]) => ({ setting, path }));
  const checked =
    files.length === 0 ? 'it names no files' : `its files are valid: ${absolute.map(([path]) => path).join(', ')}`;
  print({
    json: { isValid: true, nodeId, files, warnings },
    text: `valid: this would be node ${nodeId}; ${checked}\n`,
  });
}

async function read(args: readonly string[], invocation: Invocation): Promise<ResolvedConfiguration> {
  const { world } = invocation;
  const { readConfiguration } = await agent();
  const readFile = (path: string): Promise<Uint8Array> => readArgument(path, { bytesMax: fileBytesMax }, invocation);
  const resolved = await refusing(() => readConfiguration(args, { environment: world.environment, readFile }));
  for (const warning of resolved.warnings) world.err.write(`commitlog: warning: ${warning}\n`);
  return resolved;
}

/** Reports what would stop the agent from starting, in the agent's own words. */
async function refusing<T>(run: () => Promise<T>): Promise<T> {
  const { AgentError, ConfigurationError } = await agent();
  try {
    return await run();
  } catch (error) {
    const isRefusal = error instanceof AgentError || error instanceof ConfigurationError;
    if (!isRefusal && (error as Error).name !== 'MembershipError') throw error;
    throw new CommandError('wrong-settings', (error as Error).message, { cause: error });
  }
}

import type { TokenAction } from '@commitlog/client';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { type ConnectionOptions, withConnection } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { duration, listOf, nonEmpty } from '../kinds.js';
import { withRequests } from '../log-client.js';
import { warnOfMissingUnit } from '../missing-unit.js';

interface CreateOptions extends ConnectionOptions {
  readonly log: string[];
  readonly allow: TokenAction[];
  readonly group?: string[];
  readonly adminGroup?: string[];
  readonly ttl: number;
}

const actions: readonly TokenAction[] = ['consume', 'produce', 'admin', 'describe'];

/** Commands for the tokens of HTTP requests and Kafka clients. */
export function tokenCommands(parent: Command, invocation: Invocation): void {
  const token = parent
    .command('token')
    .helpCommand(false)
    .description('create tokens for HTTP requests and Kafka clients');
  warnOfMissingUnit(withConnection(token.command('create')), 'ttl', invocation)
    .description('create a token with some of your own permissions, and print it')
    .requiredOption('--log <name>', 'name of a log, or a prefix followed by *; can be repeated', listOf(nonEmpty))
    .addOption(
      new Option('--allow <action,…>', `what it allows: ${actions.join(', ')}`)
        .argParser(listOf(actionsIn))
        .makeOptionMandatory(),
    )
    .option(
      '--group <name>',
      'consumer group that a Kafka client may join, or a prefix followed by *; can be repeated',
      listOf(nonEmpty),
    )
    .option(
      '--admin-group <name>',
      'consumer group that it may reset and delete, or a prefix followed by *; can be repeated',
      listOf(nonEmpty),
    )
    .addOption(
      new Option('--ttl <time>', 'how long it is valid, up to 90d').argParser(duration).default(3_600_000, '1h'),
    )
    .addHelpText(
      'after',
      `
A token never allows more than you may do: if the access-control policy takes a permission from you, the token loses it, too.

Examples:
  commitlog token create --log 'chat/*' --allow consume --ttl 1h
  commitlog token create --log orders --allow consume --group billing --ttl 30d
  commitlog token create --log '*' --allow describe --ttl 30d
  curl --cacert ca/ca.crt -H "Authorization: Bearer $(commitlog token create --log chat/42 --allow consume)" https://localhost:7656/streams/chat/42`,
    )
    .action(({ log, allow, group = [], adminGroup = [], ttl, ...options }: CreateOptions) =>
      withRequests(options, invocation, async ({ logs }) => {
        const created = await logs.createToken({
          logs: log,
          allow,
          groups: group,
          adminGroups: adminGroup,
          ttl: `${ttl}ms`,
        });
        for (const name of log.filter((each) => !created.logs.includes(each))) {
          invocation.world.err.write(`commitlog: "${name}" is a partitioned log, so the token is for "${name}/*"\n`);
        }
        invocation.print({ json: created, text: `${created.token}\n` });
      }),
    );
}

function actionsIn(text: string): TokenAction[] {
  return text.split(',').map((written) => {
    const action = actions.find((each) => each === written.trim());
    if (action !== undefined) return action;
    throw new InvalidArgumentError(`Allowed choices are ${actions.join(', ')}.`);
  });
}

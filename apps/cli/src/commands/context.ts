import type { Command } from 'commander';
import { type ConnectionOptions, connectionOf, withConnection } from '../connection.js';
import type { Context } from '../contexts/context.js';
import { changeContexts, chosenContext, readContexts, requireContext } from '../contexts/context-file.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { table } from '../presentation/table.js';

export function contextCommands(parent: Command, invocation: Invocation): void {
  const { world, print } = invocation;
  const context = parent
    .command('context')
    .helpCommand(false)
    .description('save the connection flags of clusters under names, so that other commands need none');
  withConnection(context.command('add'))
    .description('save the connection flags under a name, and use them from now on')
    .argument('<name>', 'such as prod; an existing context with this name is replaced', nonEmpty)
    .addHelpText(
      'after',
      '\nExample:\n  commitlog context add prod --servers n1.example.com:7654 --tls-ca ca.crt --tls-cert me.crt --tls-key me.key',
    )
    .action(async (name: string, options: ConnectionOptions) => {
      // The current context has no influence on a new one.
      if (options.context === undefined) delete invocation.context;
      const added = contextOf(options, invocation);
      await changeContexts(({ contexts }) => ({ current: name, contexts: { ...contexts, [name]: added } }), world);
      print({ json: { name, ...added }, text: `saved ${name}, which commands use from now on\n` });
    });
  context
    .command('use')
    .description('choose the context that commands use')
    .argument('<name>', 'a context that `commitlog context list` shows')
    .action(async (name: string) => {
      // A wrong name must not create the directory.
      await chosenContext(name, world);
      await changeContexts(({ contexts }) => {
        requireContext(name, contexts);
        return { current: name, contexts };
      }, world);
      print({ json: { current: name }, text: `commands use ${name} from now on\n` });
    });
  context
    .command('list')
    .description('list the contexts')
    .action(async () => {
      const { current, contexts } = await readContexts(world);
      const listed = Object.entries(contexts).map(([name, each]) => ({ name, isCurrent: name === current, ...each }));
      const rows = listed.map((each) => [
        each.name,
        each.isCurrent ? 'current' : '',
        each.servers ?? '',
        each['tls-cert'] ?? 'no TLS',
      ]);
      const columns = ['name', 'state', 'servers', 'certificate'];
      const text =
        listed.length === 0
          ? 'there are no contexts: create one with `commitlog context add NAME --servers HOST:PORT`\n'
          : table(columns, rows);
      print({ json: { contexts: listed }, lines: listed, text });
    });
  context
    .command('remove')
    .description('remove a context; certificates and nodes are not touched')
    .argument('<name>', 'a context that `commitlog context list` shows')
    .action(async (name: string) => {
      // A wrong name must not create the directory.
      await chosenContext(name, world);
      await changeContexts(({ current, contexts }) => {
        requireContext(name, contexts);
        const { [name]: _, ...others } = contexts;
        return { ...(current !== undefined && current !== name && { current }), contexts: others };
      }, world);
      print({ json: { removed: name }, text: `removed ${name}\n` });
    });
}

function contextOf(options: ConnectionOptions, invocation: Invocation): Context {
  const { servers, tls, deadlineMs } = connectionOf(options, invocation);
  return {
    servers: servers.join(','),
    ...(tls === undefined ? { insecure: 'true' } : { 'tls-ca': tls.ca, 'tls-cert': tls.cert, 'tls-key': tls.key }),
    ...(options.deadline !== undefined && { deadline: `${deadlineMs}ms` }),
  };
}

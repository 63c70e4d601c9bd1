import type { Command } from 'commander';
import { type ConnectionOptions, withConnection } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { withAdminChange } from './cluster.js';

const help = `
With the setting upgrade.finalize: manual, an upgraded cluster keeps its protocol number, so that
nodes can go back to the earlier release. This command raises the number, and enables the features
that need it. It cannot be undone. All nodes must be running the new release.

Example:
  commitlog cluster finalize`;

export function clusterFinalizeCommand(parent: Command, invocation: Invocation): void {
  withConnection(parent.command('finalize'))
    .description('finish an upgrade; no node can go back to the earlier release afterwards')
    .addHelpText('after', help)
    .action((options: ConnectionOptions) =>
      withAdminChange(options, invocation, async (admin) => {
        const { protocol, previousProtocol } = await admin.leader((client, timeoutMs) =>
          client.finalizeUpgrade({}, { timeoutMs }),
        );
        const text =
          protocol === previousProtocol
            ? `nothing to finalize: the cluster already uses protocol number ${protocol}\n`
            : `finalized the upgrade: the cluster uses protocol number ${protocol} instead of ${previousProtocol}\n`;
        invocation.print({ json: { protocol, previousProtocol }, text });
      }),
    );
}

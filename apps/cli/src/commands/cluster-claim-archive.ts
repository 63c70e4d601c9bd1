import { replicasV1 } from '@commitlog/api';
import type { Command } from 'commander';
import { confirmName } from '../confirmation.js';
import { type ConnectionOptions, connectionOf, withConnection } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { awaitChange } from '../pause.js';
import { withAdmin } from './cluster.js';

interface ClaimOptions extends ConnectionOptions {
  readonly yes?: boolean;
}

const help = `
Run this only on the one cluster that remains after its disks were moved, copied or restored from
snapshots. Never run it on a copy whose original still needs its records.

Examples:
  commitlog cluster claim-archive`;

const warning = `This cluster will delete the archived records that it has trimmed or purged. Any other cluster
with copies of the same disks loses them too, even if it is stopped.
`;

export function clusterClaimArchiveCommand(parent: Command, invocation: Invocation): void {
  const { world, print } = invocation;
  withConnection(parent.command('claim-archive'))
    .description('declare that no other cluster needs the archive, so that deletions in it resume')
    .option('-y, --yes', 'claim the archive without asking')
    .addHelpText('after', help)
    .action(({ yes = false, ...options }: ClaimOptions) =>
      withAdmin(options, invocation, async (admin) => {
        const client = await admin.service(replicasV1.ReplicasServiceDefinition);
        if (!yes) {
          world.err.write(warning);
          await confirmName('archive', 'word', world, 'claim');
        }
        const claimed = client.claimArchive({}, { timeoutMs: connectionOf(options, invocation).deadlineMs });
        const { deletedClaims } = await awaitChange(claimed, world.interruption(), 'run the command again');
        const text =
          'claimed the archive. The status shows this within a minute, and deletions resume within two hours\n';
        print({ json: { deletedClaims }, text });
      }),
    );
}

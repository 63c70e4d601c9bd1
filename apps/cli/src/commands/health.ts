import type { Command } from 'commander';
import { type AdminAddressOptions, adminAddressOf, withAdminAddress } from '../admin-address.js';
import { exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';

export function healthCommand(parent: Command, invocation: Invocation): void {
  withAdminAddress(parent.command('health'))
    .description('check whether the node on this machine is healthy, for example as the health check of a container')
    .addHelpText('after', '\nThe exit status is 0 if the node is healthy, and 1 if not.')
    .action(async (options: AdminAddressOptions) => {
      const { world, print } = invocation;
      const adminAddr = adminAddressOf(options, world);
      try {
        await world.httpGet(`http://${adminAddr}/livez`);
      } catch (error) {
        const why = (error as Error).message;
        invocation.status = exitStatus.negative;
        return print({ json: { isHealthy: false, why }, text: `there is no healthy agent at ${adminAddr}: ${why}\n` });
      }
      print({ json: { isHealthy: true }, text: `the agent at ${adminAddr} is healthy\n` });
    });
}

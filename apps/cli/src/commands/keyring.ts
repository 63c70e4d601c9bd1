import type { adminV1 } from '@commitlog/api';
import { decodeText } from '@commitlog/runtime';
import type { Command } from 'commander';
import type { AdminClient } from '../cluster/admin.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { CommandError, exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { table } from '../presentation/table.js';
import { readArgument, writeNew } from '../small-file.js';
import { withAdmin, withAdminChange } from './cluster.js';

const keyBytes = 32;
const keyringBytesMax = 16 * 1024;

const rotation = `
To replace the key while the cluster is running:
  commitlog keyring generate next.keyring
  commitlog keyring install next.keyring   every node can decrypt with the new key
  commitlog keyring list                   shows its id, and which nodes have it
  commitlog keyring use ID                 every node encrypts with the new key
  commitlog keyring remove OLD_ID          every node deletes the old key`;

/**
 * Commands for the keys that encrypt gossip: a file for the start, and calls to a running cluster.
 */
export function keyringCommands(parent: Command, invocation: Invocation): void {
  const keyring = parent
    .command('keyring')
    .helpCommand(false)
    .description('create keys for gossip and HTTP tokens, and replace the gossip key of a running cluster')
    .addHelpText('after', rotation);
  generateCommand(keyring, invocation);
  withConnection(keyring.command('list'))
    .description(
      'list the ids of the gossip keys, and which nodes have and use each; the keys are secret, and not shown',
    )
    .action((options: ConnectionOptions) => list(options, invocation));
  withConnection(keyring.command('install'))
    .description('add a gossip key to every node: first step of a replacement')
    .argument('<file>', 'a keyring, whose first key is added; - is standard input')
    .addHelpText('after', '\nExample:\n  commitlog keyring install next.keyring')
    .action(async (file: string, options: ConnectionOptions) => {
      const key = await firstKeyOf(file, invocation);
      await change(options, invocation, async (client, timeoutMs) => {
        const { keyId, unreachableNodeIds } = await client.installGossipKey({ key }, { timeoutMs });
        return { keyId, unreachableNodeIds, done: 'can decrypt gossip with' };
      });
    });
  withConnection(keyring.command('use'))
    .description('let every node encrypt gossip with a key: second step of a replacement')
    .argument('<id>', 'id of the key, as in `commitlog keyring list`')
    .action((keyId: string, options: ConnectionOptions) =>
      change(options, invocation, async (client, timeoutMs) => {
        const { unreachableNodeIds } = await client.useGossipKey({ keyId }, { timeoutMs });
        return { keyId, unreachableNodeIds, done: 'encrypts gossip with' };
      }),
    );
  withConnection(keyring.command('remove'))
    .description('delete a gossip key from every node: last step of a replacement')
    .argument('<id>', 'id of the key, as in `commitlog keyring list`')
    .action((keyId: string, options: ConnectionOptions) =>
      change(options, invocation, async (client, timeoutMs) => {
        const { unreachableNodeIds } = await client.removeGossipKey({ keyId }, { timeoutMs });
        return { keyId, unreachableNodeIds, done: 'has deleted' };
      }),
    );
}

function generateCommand(parent: Command, { world, pathOf, print }: Invocation): void {
  parent
    .command('generate')
    .description('create a key in a file that only its owner can read, or print it')
    .argument('[file]', 'the new file; an existing one is not replaced')
    .addHelpText(
      'after',
      '\nExamples:\n  commitlog keyring generate gossip.keyring\n  commitlog keyring generate tokens.keyring',
    )
    .action(async (file?: string) => {
      const key = Buffer.from(world.random.bytes(keyBytes)).toString('hex');
      if (file === undefined) return print({ json: { key }, text: `${key}\n` });
      const path = pathOf(file);
      await writeNew(path, { text: `${key}\n`, permissions: 0o600 }, world);
      print({
        json: { keyring: path },
        text: `${path}: give every node a copy, for --gossip-keyring or --http-token-keys\n`,
      });
    });
}

async function list(options: ConnectionOptions, invocation: Invocation): Promise<void> {
  await withAdmin(options, invocation, async (admin) => {
    const answer = await admin.anyone((client, timeoutMs) => client.listGossipKeys({}, { timeoutMs }));
    const { keys, unreachableNodeIds } = answer;
    const rows = keys.map(({ id, nodeIds, sealingNodeIds }) => [
      id,
      nodeIds.join(', '),
      sealingNodeIds.join(', ') || '-',
    ]);
    const columns = ['key', 'installed on', 'used by'];
    invocation.print({ json: { keys, unreachableNodeIds }, lines: keys, text: table(columns, rows) });
    tellUnreachable(unreachableNodeIds, invocation);
    tellApart(keys, invocation);
  });
}

/** A node cannot read the messages of a node whose key it does not have. */
function tellApart(keys: readonly adminV1.GossipKey[], invocation: Invocation): void {
  const nodes = new Set(keys.flatMap(({ nodeIds }) => nodeIds));
  for (const { id, nodeIds, sealingNodeIds } of keys) {
    const lacking = [...nodes].filter((node) => !nodeIds.includes(node)).sort();
    if (sealingNodeIds.length === 0 || lacking.length === 0) continue;
    invocation.status = exitStatus.negative;
    const who = `${lacking.join(', ')} cannot decrypt gossip from ${sealingNodeIds.join(', ')}, which uses ${id}`;
    invocation.world.err.write(`commitlog: ${who}: install the newest key again, and use it\n`);
  }
}

type Change = (
  client: AdminClient,
  timeoutMs: number,
) => Promise<{ readonly keyId: string; readonly unreachableNodeIds: readonly string[]; readonly done: string }>;

async function change(options: ConnectionOptions, invocation: Invocation, run: Change): Promise<void> {
  await withAdminChange(options, invocation, async (admin) => {
    const { keyId, unreachableNodeIds, done } = await admin.anyone(run);
    const who = unreachableNodeIds.length === 0 ? 'every node' : 'every node that answered';
    invocation.print({ json: { keyId, unreachableNodeIds }, text: `${who} ${done} ${keyId}\n` });
    tellUnreachable(unreachableNodeIds, invocation);
  });
}

function tellUnreachable(nodes: readonly string[], invocation: Invocation): void {
  if (nodes.length === 0) return;
  invocation.status = exitStatus.negative;
  invocation.world.err.write(`commitlog: no answer from ${nodes.join(', ')}: do this again before the next step\n`);
}

async function firstKeyOf(file: string, invocation: Invocation): Promise<Buffer> {
  const text = decodeText(await readArgument(file, { bytesMax: keyringBytesMax }, invocation));
  // As nodes read it: `#` begins a comment, also after a key.
  const lines = text.split('\n').map((line) => line.replace(/#.*$/, '').trim());
  const first = lines.find((line) => line !== '');
  if (first !== undefined && /^[0-9A-Fa-f]{64}$/.test(first)) return Buffer.from(first, 'hex');
  throw new CommandError(
    'wrong-file',
    `${file} has no key: expected a line of ${keyBytes * 2} hexadecimal digits first`,
  );
}

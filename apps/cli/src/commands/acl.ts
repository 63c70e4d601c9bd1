import { partitionName, partitionsMax } from '@commitlog/api';
import type { Decision } from '@commitlog/auth';
import type { Command } from 'commander';
import { CommandError, exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { integer } from '../kinds.js';
import { readText, writeNew } from '../small-file.js';

/** Loaded on demand: it takes longer to load than the rest of the program. */
const auth = () => import('@commitlog/auth');

const actions = ['produce', 'consume', 'join', 'admin'];
const policyBytesMax = 1024 * 1024;

interface AclOptions {
  readonly aclPolicy?: string;
  readonly aclModel?: string;
  readonly partitions?: number;
}

const examples = `
Examples:
  commitlog acl check root admin --acl-policy policy.csv
  commitlog acl explain till-3 produce orders-eu --acl-policy policy.csv`;

export function aclCommands(parent: Command, invocation: Invocation): void {
  const acl = parent
    .command('acl')
    .helpCommand(false)
    .description('check the access-control policy: who may do what to which log');
  acl
    .command('init')
    .description('write an example policy that allows everything to "root" alone')
    .argument('<file>', 'the new policy; an existing file is not replaced')
    .addHelpText('after', '\nExample:\n  commitlog acl init policy.csv')
    .action(async (file: string) => {
      const { world, pathOf, print } = invocation;
      const path = pathOf(file);
      const { defaultPolicyPath } = await auth();
      const text = await readText(defaultPolicyPath, { bytesMax: policyBytesMax }, world);
      await writeNew(path, { text, permissions: 0o644 }, world);
      print({
        json: { policy: path },
        text: `created ${path}, which allows everything to "root". Its comments explain how to change it. Running nodes apply changes at once\n`,
      });
    });
  asking(acl.command('check'))
    .description('print "allowed" or "denied"; exit status 1 if denied')
    .action(async (subject: string, action: string, log: string | undefined, options: AclOptions) => {
      const { isAllowed, ...question } = await ask({ subject, action, log, options }, invocation);
      invocation.print({ json: { ...question, isAllowed }, text: isAllowed ? 'allowed\n' : 'denied\n' });
    });
  asking(acl.command('explain'))
    .description('show which line of the policy decides; exit status 1 if denied')
    .action(async (subject: string, action: string, log: string | undefined, options: AclOptions) => {
      const answer = await ask({ subject, action, log, options }, invocation);
      const verdict = answer.isAllowed ? 'may' : 'may not';
      const all = action === 'join' ? 'every consumer group' : 'the whole cluster';
      const what = `${action} ${answer.log === '*' ? all : answer.log}`;
      invocation.print({ json: answer, text: `${subject} ${verdict} ${what}: ${answer.reason}\n` });
    });
}

function asking(command: Command): Command {
  return command
    .argument('<subject>', "a client's common name, or a node's SPIFFE id")
    .argument('<action>', actions.join(', '))
    .argument(
      '[log]',
      'name of a log, or for join, of a consumer group; * means all (default: * for join and admin, otherwise the log "default")',
    )
    .option('--partitions <number>', 'the log is partitioned: check all its partitions', integer(1))
    .option('--acl-policy <file>', 'access-control policy (or COMMITLOG_ACL_POLICY)')
    .option('--acl-model <file>', 'Casbin model, if not the built-in one (or COMMITLOG_ACL_MODEL)')
    .addHelpText('after', examples);
}

interface Question {
  readonly subject: string;
  readonly action: string;
  readonly log: string | undefined;
  readonly options: AclOptions;
}

async function ask(
  { subject, action, log, options }: Question,
  invocation: Invocation,
): Promise<Decision & { subject: string; action: string; log: string }> {
  const { world, pathOf } = invocation;
  if (!actions.includes(action)) {
    throw new CommandError('usage', `unknown action "${action}": expected one of ${actions.join(', ')}`);
  }
  const { partitions } = options;
  const isForLog = log !== undefined && !log.endsWith('*') && action !== 'join';
  if (partitions !== undefined && (!isForLog || partitions > partitionsMax)) {
    throw new CommandError('usage', `--partitions needs the name of a log, and a number up to ${partitionsMax}`);
  }
  const policy = options.aclPolicy ?? world.environment.COMMITLOG_ACL_POLICY;
  if (!policy) throw new CommandError('usage', '--acl-policy is missing: name the policy file');
  const model = options.aclModel ?? (world.environment.COMMITLOG_ACL_MODEL || undefined);
  const { AuditTrail, defaultModelPath, openAccessControl } = await auth();
  const audit = new AuditTrail({}, { clock: world.clock, write: () => {} });
  const settings = { policy: pathOf(policy), model: model === undefined ? defaultModelPath : pathOf(model) };
  const access = await openAccessControl(settings, { ...world, audit });
  const isDenied = (name: string): boolean => !access.explain(subject, action, name).isAllowed;
  let about = log ?? (action === 'admin' || action === 'join' ? '*' : 'default');
  if (partitions !== undefined) {
    const names = Array.from({ length: partitions }, (_, index) => partitionName(about, index));
    about = names.find(isDenied) ?? names[0]!;
  } else if (isForLog && isDenied(about) && !isDenied(partitionName(about, 0))) {
    // The policy does not tell which logs are partitioned.
    world.err.write(`commitlog: "${about}/0" is allowed. If "${about}" is a partitioned log, add --partitions\n`);
  }
  const decision = access.explain(subject, action, about);
  if (!decision.isAllowed) invocation.status = exitStatus.negative;
  return { subject, action, log: about, ...decision };
}

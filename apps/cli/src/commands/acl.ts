import { defaultLog, partitionName, partitionsMax } from '@commitlog/api';
import type { AccessControl, Decision } from '@commitlog/auth';
import type { Command } from 'commander';
import { CommandError, exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { integer } from '../kinds.js';
import { readText, writeNew } from '../small-file.js';

/** Loaded on demand: it takes longer to load than the rest of the program. */
const auth = () => import('@commitlog/auth');

const actions = ['produce', 'consume', 'join', 'admin', 'describe'];
const groupActions = ['join', 'admin', 'describe'];
const policyBytesMax = 1024 * 1024;

interface AclOptions {
  readonly aclPolicy?: string;
  readonly aclModel?: string;
  readonly partitions?: number;
}

const examples = `
Examples:
  commitlog acl explain root admin --acl-policy policy.csv
  commitlog acl explain ops admin group:billing --acl-policy policy.csv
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
  asking(acl.command('check', { hidden: true }))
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
      'name of a log, or group:NAME for a consumer group; * means all (default: * for join and admin, otherwise the log "default")',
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

/** A decision, and the log or group that it is about. */
interface Answer extends Decision {
  readonly subject: string;
  readonly action: string;
  readonly log: string;
  /** Present if a line decides about both the log and the consumer group with this name. */
  readonly coversLogAndGroup?: true;
}

async function ask({ subject, action, log, options }: Question, invocation: Invocation): Promise<Answer> {
  const { formerSourceOf, groupRuleName, parseRuleName } = await auth();
  const written = log ?? (action === 'admin' || action === 'join' ? '*' : 'default');
  const { name, isGroupOnly } = parseRuleName(written);
  const expected = isGroupOnly ? groupActions : actions;
  if (!expected.includes(action)) {
    const what = `${isGroupOnly ? 'a group has no' : 'unknown'} action "${action}"`;
    throw new CommandError('usage', `${what}: expected one of ${expected.join(', ')}`);
  }
  const kind = isGroupOnly || action === 'join' ? 'group' : 'log';
  const { partitions } = options;
  const isForLog = log !== undefined && !log.endsWith('*') && kind === 'log';
  if (partitions !== undefined && (!isForLog || partitions > partitionsMax)) {
    throw new CommandError('usage', `--partitions needs the name of a log, and a number up to ${partitionsMax}`);
  }
  const access = await openPolicy(options, invocation);
  const decide = (each: string): Decision => {
    const source = action === 'consume' ? formerSourceOf(each) : each;
    // A node finds the source of dead letters in the catalog. Here, only their name tells it.
    const isSourceDenied = source !== each && access.isDenied({ kind: 'client', subject }, action, source);
    return access.explain(subject, action, isSourceDenied ? source : each, kind);
  };
  const note = (text: string): void => invocation.world.err.write(`commitlog: ${text}\n`);
  const names = Array.from({ length: partitions ?? 0 }, (_, index) => partitionName(name, index));
  const partition = names.find((each) => !decide(each).isAllowed) ?? names[0];
  const decision = decide(partition ?? name);
  if (!decision.isAllowed) invocation.status = exitStatus.negative;
  const answer = { subject, action, log: partition ?? written, ...decision };
  if (partition !== undefined) return answer;
  // The policy does not tell which logs are partitioned.
  const first = partitionName(name, 0);
  if (isForLog && name !== defaultLog && decide(first).isAllowed !== decision.isAllowed) {
    note(
      `"${first}" is ${decision.isAllowed ? 'denied' : 'allowed'}. If "${name}" is a partitioned log, add --partitions`,
    );
  }
  const line = lineForBoth(access, subject, name);
  if (line === undefined || (action !== 'admin' && line.number !== decision.line?.number)) return answer;
  note(
    `line ${line.number} covers both the log and the consumer group "${name}". A rule for the group alone names "${groupRuleName(name)}"`,
  );
  return { ...answer, coversLogAndGroup: true };
}

/** Only `admin` can change both, and a line that decides about the log has no `group:`. */
function lineForBoth(access: AccessControl, subject: string, name: string): Decision['line'] {
  if (name === '*') return undefined;
  const log = access.explain(subject, 'admin', name, 'log');
  const group = access.explain(subject, 'admin', name, 'group');
  return group.line !== undefined && group.isAllowed === log.isAllowed ? log.line : undefined;
}

async function openPolicy(options: AclOptions, { world, pathOf }: Invocation): Promise<AccessControl> {
  const policy = options.aclPolicy ?? world.environment.COMMITLOG_ACL_POLICY;
  if (!policy) throw new CommandError('usage', '--acl-policy is missing: name the policy file');
  const model = options.aclModel ?? (world.environment.COMMITLOG_ACL_MODEL || undefined);
  const { AuditTrail, defaultModelPath, openAccessControl } = await auth();
  const audit = new AuditTrail({}, { clock: world.clock, write: () => {} });
  const settings = { policy: pathOf(policy), model: model === undefined ? defaultModelPath : pathOf(model) };
  return await openAccessControl(settings, { ...world, audit });
}

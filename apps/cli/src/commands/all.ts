import type { Command } from 'commander';
import type { Invocation } from '../invocation.js';
import { aclCommands } from './acl.js';
import { agentCommand } from './agent.js';
import { backupCommand } from './backup.js';
import { benchCommands } from './bench.js';
import { certCommands } from './cert.js';
import { clusterCommands } from './cluster.js';
import { clusterClaimArchiveCommand } from './cluster-claim-archive.js';
import { clusterFinalizeCommand } from './cluster-finalize.js';
import { clusterVerifyCommand } from './cluster-verify.js';
import { completionCommands } from './completion.js';
import { configCommands } from './config.js';
import { consumeCommand, tailCommand } from './consume.js';
import { contextCommands } from './context.js';
import { demoCommand } from './demo.js';
import { devCommand } from './dev.js';
import { errorsCommand } from './errors.js';
import { getCommand } from './get.js';
import { groupCommands } from './group.js';
import { healthCommand } from './health.js';
import { importCommand } from './import.js';
import { inspectCommand } from './inspect.js';
import { keyringCommands } from './keyring.js';
import { logCompactCommand } from './log-compact.js';
import { logInfoCommand, logTrimCommand } from './log-online.js';
import { logPurgeCommand } from './log-purge.js';
import { logRecoverCommand } from './log-recover.js';
import { logRestoreCommand } from './log-restore.js';
import { logsCommands } from './logs.js';
import { produceCommand } from './produce.js';
import { quarantineCommands } from './quarantine.js';
import { quotaCommands } from './quota.js';
import { restoreCommand } from './restore.js';
import { scheduleCommands } from './schedule.js';
import { timelineCommand } from './timeline.js';
import { tokenCommands } from './token.js';
import { transactionCommands } from './transaction.js';
import { verifyCommand } from './verify.js';

/** Adds every command, under the headings and in the order of the help. */
export function addCommands(program: Command, invocation: Invocation): void {
  program.commandsGroup('Get started:');
  devCommand(program, invocation);
  demoCommand(program, invocation);
  contextCommands(program, invocation);
  errorsCommand(program, invocation);
  completionCommands(program, invocation);

  program.commandsGroup('Use logs:');
  produceCommand(program, invocation);
  consumeCommand(program, invocation);
  tailCommand(program, invocation);
  getCommand(program, invocation);
  scheduleCommands(program, invocation);
  importCommand(program, invocation);
  const log = program
    .command('log')
    .helpCommand(false)
    .description('create, list, inspect and delete logs; inspect a log on the disk of a stopped node');
  logsCommands(log, invocation);
  logPurgeCommand(log, invocation);
  logInfoCommand(log, invocation);
  logTrimCommand(log, invocation);
  logCompactCommand(log, invocation);
  logRestoreCommand(log, invocation);
  logRecoverCommand(log, invocation);
  inspectCommand(log, invocation);
  verifyCommand(log, invocation);
  groupCommands(program, invocation);
  transactionCommands(program, invocation);

  program.commandsGroup('Run a cluster:');
  agentCommand(program, invocation);
  configCommands(program, invocation);
  healthCommand(program, invocation);
  const cluster = clusterCommands(program, invocation);
  clusterVerifyCommand(cluster, invocation);
  clusterClaimArchiveCommand(cluster, invocation);
  clusterFinalizeCommand(cluster, invocation);
  backupCommand(program, invocation);
  restoreCommand(program, invocation);
  quarantineCommands(program, invocation);
  benchCommands(program, invocation);
  timelineCommand(program, invocation);

  program.commandsGroup('Control access:');
  certCommands(program, invocation);
  keyringCommands(program, invocation);
  aclCommands(program, invocation);
  tokenCommands(program, invocation);
  quotaCommands(program, invocation);
}

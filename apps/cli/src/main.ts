#!/usr/bin/env node
import {
  checkNodeVersion,
  ignoreDebugSignal,
  ignoreEarlyReloads,
  loadNativeCrc32,
  restartWithEngineOptions,
} from '@commitlog/agent/program';
import { wrongArgument } from './node/arguments.js';

checkNodeVersion();
ignoreDebugSignal();
// This may start the process again, so it comes before everything that takes long to load. An
// argument that is not UTF-8 would be changed, and not be refused any more.
const args = process.argv.slice(2);
if (args[0] === 'agent' && wrongArgument(args) === undefined) {
  restartWithEngineOptions();
  ignoreEarlyReloads();
}
// These commands move as many bytes as an agent. The others start faster without this.
const movesRecords = /^(backup|restore|log restore|log verify) /.test(`${args.slice(0, 2).join(' ')} `);
if (movesRecords && wrongArgument(args) === undefined) {
  restartWithEngineOptions();
  // Only a node requires that optional package. Without it, checksums are the same, but slower.
  await loadNativeCrc32().catch(() => {});
}
// `dev` reports a port in use itself, and grpc-js would add a line. It reads this when it loads.
if (args[0] === 'dev') process.env.GRPC_VERBOSITY ??= 'NONE';
const { runCommandLine } = await import('./node/command-line.js');
await runCommandLine(import.meta.url);

#!/usr/bin/env node
import { checkNodeVersion, restartWithEngineOptions, runProgram } from './node/program.js';

checkNodeVersion();
restartWithEngineOptions();
process.exitCode = await runProgram(process.argv.slice(2));

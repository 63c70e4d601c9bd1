#!/usr/bin/env node
import { checkNodeVersion, restartWithEngineOptions, runProgram } from './node/program.js';

restartWithEngineOptions();
checkNodeVersion();
process.exitCode = await runProgram(process.argv.slice(2));

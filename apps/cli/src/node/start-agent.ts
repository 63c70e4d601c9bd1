import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { engineOptions } from '@commitlog/agent/program';
import type { AgentProcess, StartAgentOptions } from '../world.js';

/**
 * Starts an agent in its own process, which ends with this one.
 *
 * @param program the file to run: agent-process, as source or bundle, like this process
 */
export function startAgent(program: string, { args, logPath, directory }: StartAgentOptions): AgentProcess {
  const log = openSync(logPath, 'w', 0o600);
  const child = spawn(process.execPath, [...engineOptions, ...process.execArgv, program, directory, ...args], {
    env: environment(),
    stdio: ['ignore', 'ignore', log, 'ipc'],
    // Ctrl-C is only for this process, which ends the agents when it no longer needs them.
    detached: true,
    windowsHide: true,
  });
  closeSync(log);
  let hasEnded = false;
  const ended = new Promise<void>((resolve) => {
    const settle = (): void => {
      hasEnded = true;
      resolve();
    };
    child.once('exit', settle);
    // The process could not be started; or it has ended, so that a signal did not reach it.
    child.once('error', settle);
  });
  return {
    pid: child.pid ?? 0,
    ended,
    get hasEnded() {
      return hasEnded;
    },
    kill: () => void child.kill('SIGKILL'),
    letGo: async () => {
      child.send('stay');
      const gone = once(child, 'disconnect');
      child.disconnect();
      await gone;
      child.unref();
    },
  };
}

/**
 * The environment of this process without settings of agents: those are for other agents of the
 * user.
 */
function environment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('COMMITLOG_')));
}

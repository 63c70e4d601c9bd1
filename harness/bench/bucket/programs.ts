/** Like a command, each measured client gets a process, because the proxy runs in this one. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { S3Server } from '@commitlog/bucket/test-server';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { sdkSettingsOf } from '../../cluster/sdk.js';

interface PlainSeconds {
  readonly upload: number;
  readonly download: number;
}

export function timePlainTransfers(url: string, bytes: number, env: S3Server['environment']): Promise<PlainSeconds> {
  return resultOf('plain-transfers.ts', [url, String(bytes)], env);
}

/** Times a read of `log`, after one of `warmUpLog`. */
export function timeRead(
  cluster: ProcessCluster,
  warmUpLog: string,
  log: string,
): Promise<{ readonly seconds: number; readonly bytes: number }> {
  return resultOf('timed-read.ts', [JSON.stringify(sdkSettingsOf(cluster)), warmUpLog, log], {});
}

/** In ms since 1970, so that processes can compare them. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface TimedCut {
  readonly during: Period;
  /** A later period of the same length, without a cut. */
  readonly without: Period;
  readonly logsWithoutEnd: number;
}

/** Decoding the description of many logs would delay the appends of this process. */
export function timeCuts(cluster: ProcessCluster, rounds: number): Promise<readonly TimedCut[]> {
  return resultOf('timed-cuts.ts', [JSON.stringify(sdkSettingsOf(cluster)), String(rounds)], {});
}

async function resultOf<T>(file: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<T> {
  const main = fileURLToPath(new URL(file, import.meta.url));
  return JSON.parse(
    (await promisify(execFile)(process.execPath, [...process.execArgv, main, ...args], { env })).stdout,
  );
}

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { S3Server } from '@commitlog/bucket/test-server';

export interface PlainSeconds {
  readonly upload: number;
  readonly download: number;
}

/** Times plain transfers. Like a command they get a process, because the proxy runs in this one. */
export async function timePlainTransfers(
  url: string,
  bytes: number,
  env: S3Server['environment'],
): Promise<PlainSeconds> {
  const args = [...process.execArgv, fileURLToPath(new URL('plain-transfers.ts', import.meta.url)), url, String(bytes)];
  return JSON.parse((await promisify(execFile)(process.execPath, args, { env })).stdout);
}

import { type ApiErrorCode, type ErrorKind, errorTable } from '@commitlog/api';
import type { CommitlogErrorCode } from '@commitlog/client';
import type { Command } from 'commander';
import { advice } from '../advice.js';
import { CommandError } from '../errors.js';
import type { Invocation, Result } from '../invocation.js';
import { facts } from '../presentation/facts.js';
import { table } from '../presentation/table.js';

/** A code of the servers, of the SDK, or of both. */
interface Explained extends Omit<ErrorKind, 'grpc'> {
  readonly code: string;
  /** Absent if only the SDK has the code. */
  readonly grpc?: ErrorKind['grpc'];
  readonly advice: string;
  /** Only if both have the code. The meanings can differ, as those of `ABORTED` do. */
  readonly sdkMeaning?: string | undefined;
}

const retries: Readonly<Record<ErrorKind['retry'], string>> = {
  yes: 'yes: the request had no effect',
  idempotent: 'only if the request is idempotent, such as a batch of a producer: it may have taken effect',
  no: 'no: it would fail again',
};

export function errorsCommand(parent: Command, { print }: Invocation): void {
  parent
    .command('errors')
    .description('explain an error code: its meaning, whether to retry, and what to do')
    .argument('[code]', 'such as OFFSET_OUT_OF_RANGE (default: list all)')
    .addHelpText('after', '\nExample:\n  commitlog errors NOT_LEADER')
    .action(async (named?: string) => {
      const errors = await explainedErrors();
      if (named === undefined) return print(all(errors));
      const code = named.toUpperCase().replaceAll('-', '_');
      const error = errors.find((each) => each.code === code);
      if (error !== undefined) return print(one(error));
      throw new CommandError('usage', `there is no error code "${named}": \`commitlog errors\` lists all`);
    });
}

/** The codes of the servers, and then those that only the SDK has. */
async function explainedErrors(): Promise<Explained[]> {
  const { sdkErrorTable } = await import('@commitlog/client');
  const errors = new Map<string, Explained>();
  for (const code of Object.keys(errorTable) as ApiErrorCode[]) {
    errors.set(code, { code, ...errorTable[code], advice: advice[code] });
  }
  for (const code of Object.keys(sdkErrorTable) as CommitlogErrorCode[]) {
    const { meaning, isRetryable } = sdkErrorTable[code];
    const ofServers = errors.get(code);
    if (ofServers !== undefined) errors.set(code, { ...ofServers, sdkMeaning: meaning });
    else errors.set(code, { code, retry: isRetryable ? 'yes' : 'no', meaning, advice: advice[code] });
  }
  return [...errors.values()];
}

function one(error: Explained): Result {
  const told: [name: string, value: string][] = [
    ['means', error.meaning],
    ['do', error.advice],
    ['try again', retries[error.retry]],
    ['gRPC code', error.grpc ?? 'none: only the SDK has this code'],
  ];
  if (error.sdkMeaning !== undefined) told.push(['in the SDK', error.sdkMeaning]);
  return { json: error, text: `${error.code}\n${facts(told)}` };
}

function all(errors: readonly Explained[]): Result {
  const rows = errors.map(({ code, retry, meaning }) => [code, retry, meaning]);
  const columns = ['code', 'try again', 'meaning'];
  return { json: { errors }, lines: errors, text: table(columns, rows) };
}

import { type ApiErrorCode, type ErrorKind, errorTable, isApiErrorCode } from '@commitlog/api';
import type { Command } from 'commander';
import { advice } from '../advice.js';
import { CommandError } from '../errors.js';
import type { Invocation, Result } from '../invocation.js';
import { facts } from '../presentation/facts.js';
import { table } from '../presentation/table.js';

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
    .action((named?: string) => {
      if (named === undefined) return print(all());
      const code = named.toUpperCase().replaceAll('-', '_');
      if (isApiErrorCode(code)) return print(one(code));
      throw new CommandError('usage', `there is no error code "${named}": commitlog errors lists all`);
    });
}

function explained(code: ApiErrorCode): object {
  return { code, ...errorTable[code], advice: advice[code] };
}

function one(code: ApiErrorCode): Result {
  const { grpc, retry, meaning } = errorTable[code];
  const told = facts([
    ['means', meaning],
    ['do', advice[code]],
    ['try again', retries[retry]],
    ['gRPC code', grpc],
  ]);
  const text = `${code}\n${told}`;
  return { json: explained(code), text };
}

function all(): Result {
  const codes = Object.keys(errorTable) as ApiErrorCode[];
  const errors = codes.map(explained);
  const rows = codes.map((code) => [code, errorTable[code].retry, errorTable[code].meaning]);
  const columns = ['code', 'try again', 'meaning'];
  return { json: { errors }, lines: errors, text: table(columns, rows) };
}

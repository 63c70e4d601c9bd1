import { readFile, stat } from 'node:fs/promises';
import { decodeText, exposureOf } from '@commitlog/runtime';
import { BucketError } from '../errors.js';
import type { Credentials, S3Components, S3Settings } from './settings.js';

/** Returns the current credentials. Its errors contain no secrets. */
export type CredentialSource = () => Promise<Credentials>;

/** @param chain AWS's chain. It is called only if the settings ask for it */
export function credentialSourceOf(
  { url, credentials = 'environment' }: S3Settings,
  { environment }: S3Components,
  chain: () => Promise<Credentials>,
): CredentialSource {
  let hasWorked = false;
  const read = async (): Promise<Credentials> => {
    if (credentials === 'environment') return credentialsIn(environment, 'the environment');
    if (credentials !== 'aws') return credentialsIn(await variablesIn(credentials.file), credentials.file);
    return await chain().catch(() => {
      // The chain's own message can quote the output of a program that prints credentials.
      throw new Error("AWS's chain found no credentials: check the profile or role with `aws sts get-caller-identity`");
    });
  };
  return async () => {
    try {
      const found = await read();
      hasWorked = true;
      return found;
    } catch (error) {
      // A source that has worked may be in the middle of a rotation.
      throw new BucketError(hasWorked ? 'temporary' : 'settings', url, (error as Error).message);
    }
  };
}

function credentialsIn(variables: S3Components['environment'], source: string): Credentials {
  const required = (name: string): string => {
    const value = variables[name]?.trim();
    if (!value) throw new Error(`the credentials are missing: set ${name} in ${source}`);
    if (/[^ -~]/.test(value)) throw new Error(`expected only printable ASCII characters for ${name} in ${source}`);
    return value;
  };
  const keys = { accessKeyId: required('AWS_ACCESS_KEY_ID'), secretAccessKey: required('AWS_SECRET_ACCESS_KEY') };
  return variables.AWS_SESSION_TOKEN?.trim() ? { ...keys, sessionToken: required('AWS_SESSION_TOKEN') } : keys;
}

/** Reads an AWS credentials file, or a file of environment variables. */
async function variablesIn(path: string): Promise<Record<string, string>> {
  const [{ mode }, content] = await Promise.all([stat(path), readFile(path)]).catch((error: NodeJS.ErrnoException) => {
    throw new Error(`cannot read the credentials file ${path} (${error.code})`);
  });
  // Windows has no such permissions.
  const exposure = process.platform === 'win32' ? undefined : exposureOf(path, mode & 0o777);
  if (exposure !== undefined) throw new Error(exposure);
  const variables: Record<string, string> = {};
  for (const line of decodeText(content).split('\n')) {
    const [, written, , value = ''] = /^(?:export\s+)?(aws_\w+)\s*=\s*(["']?)(.*)\2$/i.exec(line.trim()) ?? [];
    if (written === undefined) continue;
    const name = written.toUpperCase();
    if (name in variables) throw new Error(`expected one profile in ${path}, found ${name} twice`);
    variables[name] = value;
  }
  return variables;
}

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { run, type ServerProcesses, type ServerSettings } from './process.js';

/** It has only one user, because others need MinIO's own client. */
export async function minio({ program, dir, port, bucket, environment }: ServerSettings): Promise<ServerProcesses> {
  const data = join(dir, 'data');
  // With one drive, a directory is a bucket.
  await mkdir(join(data, bucket), { recursive: true });
  const variables = {
    MINIO_ROOT_USER: environment.AWS_ACCESS_KEY_ID!,
    MINIO_ROOT_PASSWORD: environment.AWS_SECRET_ACCESS_KEY!,
    MINIO_KMS_SECRET_KEY: `test-key:${Buffer.alloc(32, 'k').toString('base64')}`,
    MINIO_UPDATE: 'off',
    MINIO_BROWSER: 'off',
  };
  const command = [program, 'server', '--quiet', '--address', `127.0.0.1:${port}`, data];
  return { startGateway: () => run(command, dir, variables) };
}

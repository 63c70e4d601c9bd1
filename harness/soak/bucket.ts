import { createS3Server, type S3Server } from '@commitlog/bucket/test-server';
import { startBucketProxy } from '../cluster/bucket-proxy.js';

/**
 * A bucket for nodes whose calendars are ahead. S3 refuses a signature whose time is off by 15
 * minutes, so a proxy removes the signatures, and this server needs none.
 */
export async function createSoakBucket(): Promise<Pick<S3Server, 'environment' | 'start' | 'close'>> {
  const server = await createS3Server({ allowsUnsigned: true });
  const proxy = await startBucketProxy(server.endpoint, ({ headers }) => {
    delete headers.authorization;
  });
  return {
    environment: { ...server.environment, AWS_ENDPOINT_URL_S3: proxy.endpoint, COMMITLOG_ARCHIVE_URL: server.newUrl() },
    start: () => server.start(),
    async close() {
      proxy[Symbol.dispose]();
      await server.close();
    },
  };
}

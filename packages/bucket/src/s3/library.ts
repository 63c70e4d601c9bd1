/** The only file that imports AWS's library at run time. `S3Bucket` loads it with `import()`. */
import { S3Client } from '@aws-sdk/client-s3';
import { credentialSourceOf } from './credentials.js';
import type { Credentials, S3Components, S3Settings, Target } from './settings.js';

export { DeleteObjectCommand, GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';

/** Time after which keys without an expiry are read again. */
const rereadMs = 5000;

export function createClient({ endpoint, region }: Target, settings: S3Settings, components: S3Components): S3Client {
  // The warning is about later versions of the library, and users cannot act on it.
  process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED ??= 'true';
  const credentials = credentialSourceOf(settings, components, components.credentialChain ?? chainOf(region));
  // Callers limit their requests. A queue here would count against their deadlines.
  const agent = { keepAlive: true, maxSockets: Infinity };
  const client = new S3Client({
    // Without any one of these three, the library may query a metadata service. It asks again for
    // credentials that have expired, so each request gets the current ones.
    credentials: async () => ({ ...(await credentials()), expiration: new Date(0) }),
    region,
    defaultsMode: 'standard',
    ...(endpoint !== undefined && { endpoint, forcePathStyle: settings.addressing !== 'host' }),
    // A profile in the home directory must not redirect or delay requests.
    ignoreConfiguredEndpointUrls: true,
    useFipsEndpoint: false,
    useDualstackEndpoint: false,
    retryMode: 'standard',
    maxAttempts: 1,
    // Some servers refuse the newer checksums: https://github.com/aws/aws-sdk-js-v3/issues/6920
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    // It would add a round trip to each large upload.
    expectContinueHeader: false,
    requestHandler: { httpAgent: agent, httpsAgent: agent },
  });
  // The signature covers Content-MD5. A second hash of the body would block the event loop.
  client.middlewareStack.add(
    (next) => (args) => {
      const { method, headers } = args.request as { method: string; headers: Record<string, string> };
      if (method === 'PUT') headers['x-amz-content-sha256'] = 'UNSIGNED-PAYLOAD';
      return next(args);
    },
    { step: 'build' },
  );
  return client;
}

/** AWS's chain renews the keys of a role before they expire, but would keep others for good. */
function chainOf(region: string): () => Promise<Credentials> {
  // The client passes `ignoreCache` on to its chain, which otherwise reads each file only once.
  const config = { region, defaultsMode: 'standard', ignoreCache: true } as const;
  let chain: S3Client['config']['credentials'] | undefined;
  let staleAtMs = Infinity;
  return async () => {
    if (chain === undefined || performance.now() >= staleAtMs) {
      // A client without credentials has the whole chain.
      chain = new S3Client(config).config.credentials;
      staleAtMs = Infinity;
    }
    const found = await chain();
    if (found.expiration === undefined) staleAtMs = Math.min(staleAtMs, performance.now() + rereadMs);
    return found;
  };
}

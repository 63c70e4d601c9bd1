import assert from 'node:assert/strict';
import { parseAllDocuments } from 'yaml';
import type { Kubernetes, Resource } from './kubernetes.js';

/** Files of `helm-values/` with names of releases, and texts that their manifests must contain. */
const variants = [
  { values: 'default', release: 'r'.repeat(30), texts: [] },
  { values: 'default', release: 'log.v2', texts: [] },
  // Without a quorum, only the names of the pods lead to the nodes.
  {
    values: 'default',
    release: 'log',
    texts: ['svc:7654,log-commitlog-0.log-commitlog-nodes.default.svc:7654,', 'publishNotReadyAddresses: true'],
  },
  {
    values: 'node-port',
    // The longest name that Helm allows.
    release: 'r'.repeat(53),
    texts: [
      'SEGMENT_MAX_BYTES, value: "134217728"',
      'RETENTION_MAX_BYTES, value: "1 TiB"',
      'RETENTION_MAX_AGE, value: "30 d"',
      'AUTO_CREATE, value: "false"',
      'TARGET_VOTERS, value: "3"',
      'KAFKA_EXTERNAL_ADVERTISE, value: "log.example.com:3100$(POD_INDEX)"',
      'nodePort: 31004',
      'STOP_DELAY, value: "10 s"',
      'port: kafka-external',
      'suspend: true',
      'activeDeadlineSeconds: 2592000',
      'NODE_EXTRA_CA_CERTS, value: /bucket-ca/ca.crt',
      'policyTypes: [Ingress, Egress]',
      'ARCHIVE_URL, value: "s3://acme/archive"',
      'S3_ENDPOINT, value: "https://s3.example.com"',
      'secretRef: { name: "archive-keys" }',
      'secretName: "archive-ca"',
    ],
  },
  {
    values: 'operators',
    release: 'true',
    texts: [
      'issuer-group: "awspca.cert-manager.io"',
      'KAFKA_EXTERNAL_ADVERTISE, value: "$(POD_NAME).log.example.com:9094"',
      'common-name: commitlog-backup',
      'concurrencyPolicy: Forbid',
      'serviceAccountName: "backup"',
      '--s3-credentials=aws',
      '--s3-region=eu-west-1',
      'serviceAccountName: "archive"',
      'S3_CREDENTIALS, value: aws',
      'S3_REGION, value: "eu-west-1"',
      '--s3-addressing=host',
      '--s3-encryption=aws:kms',
      '--s3-kms-key=alias/logs',
      '--s3-upload-check=checksum',
      '--s3-conditional-writes=off',
      'S3_ADDRESSING, value: "host"',
      'S3_ENCRYPTION, value: "aws:kms"',
      'S3_KMS_KEY, value: "alias/logs"',
      'S3_UPLOAD_CHECK, value: "checksum"',
    ],
  },
];

/** Values that the chart refuses, with its message. */
const mistakes: Readonly<Record<string, RegExp>> = {
  'backup.enabled=true,backup.credentialsSecret=keys': /backup\.url is missing/,
  'backup.enabled=true,backup.url=s3://acme': /needs access to its bucket/,
  'backup.url=/backup/cluster': /does not match pattern/i,
  "'settings.retention\\.max-age=6m'": /retention\.max-age/,
  "'settings.new-log-retention\\.max-bytes=10'": /new-log-retention\.max-bytes/,
  'archive.url=s3://acme': /the archive needs access to its bucket/,
};

/**
 * Renders each variant of the chart, and lets the API server validate the result.
 *
 * @param shell runs a command in the root of the repository, and returns its output
 */
export async function checkManifests(
  kubernetes: Kubernetes,
  shell: (line: string) => Promise<string>,
): Promise<{ readonly variants: number; readonly resources: number }> {
  let resources = 0;
  for (const { values, release, texts } of variants) {
    const chart = `deploy/helm/commitlog --values deploy/test/helm-values/${values}.yaml`;
    await shell(`helm lint --strict ${chart}`);
    const rendered = await shell(`helm template ${release} ${chart}`);
    for (const text of texts) assert(rendered.includes(text), `the manifests of ${values}.yaml lack ${text}`);
    if (values === 'default')
      assert.doesNotMatch(rendered, /KAFKA_LISTEN|9092|AWS_|p, commitlog-backup|component: backup/);
    for (const document of parseAllDocuments(rendered)) {
      const resource = document.toJS() as Resource | null;
      // The API server knows these only where the Prometheus operator is installed.
      if (resource === null || resource.apiVersion.startsWith('monitoring.coreos.com/')) continue;
      await kubernetes.validate(resource);
      // The API server accepts a longer name, but then refuses a label of the pods.
      if (resource.kind === 'StatefulSet') assert(resource.metadata.name.length <= 52, resource.metadata.name);
      resources += 1;
    }
  }
  for (const [values, message] of Object.entries(mistakes)) {
    await assert.rejects(shell(`helm template log deploy/helm/commitlog --set ${values}`), message);
  }
  return { variants: variants.length, resources };
}

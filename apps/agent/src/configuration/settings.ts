import { partitionsMax } from '@commitlog/api';
import type { Address } from '@commitlog/runtime';
import type * as z from 'zod';
import {
  address,
  addresses,
  boolean,
  bucketUrl,
  bytes,
  choice,
  credentialSource,
  duration,
  encryption,
  endpoint,
  listenAddress,
  oneOf,
  origins,
  originsOrAll,
  path,
  secureUrlOrPath,
  text,
  wholeNumber,
} from './kinds.js';

/** One setting. */
export interface Setting<T> {
  readonly kind: z.ZodType<T>;
  /** What it sets, for `--help`. */
  readonly what: string;
  /** The default as text. Without one, a setting that is not given has no value. */
  readonly default?: string;
  /** Whether it limits the records that a log keeps, so that its unit must be clear. */
  readonly removesRecords?: true;
}

/** A setting that always has a value. */
type Defaulted<T> = Setting<T> & { readonly default: string };

interface Settings {
  readonly 'node-id': Setting<string>;
  readonly 'data-dir': Defaulted<string>;
  readonly 'cluster-name': Defaulted<string>;
  readonly listen: Defaulted<Address>;
  readonly advertise: Setting<Address>;
  readonly 'external.listen': Setting<Address>;
  readonly 'external.advertise': Setting<Address>;
  readonly 'admin-addr': Defaulted<Address>;
  readonly 'http.addr': Setting<Address>;
  readonly 'http.tls-cert': Setting<string>;
  readonly 'http.tls-key': Setting<string>;
  readonly 'kafka.listen': Setting<Address>;
  readonly 'kafka.advertise': Setting<Address>;
  readonly 'kafka.external-listen': Setting<Address>;
  readonly 'kafka.external-advertise': Setting<Address>;
  readonly 'kafka.auto-create': Defaulted<boolean>;
  readonly 'kafka.partitions': Defaulted<number>;
  readonly 'kafka.allow-missing-eku': Defaulted<boolean>;
  readonly 'kafka.allow-tls12': Defaulted<boolean>;
  readonly 'connections.per-address': Setting<number>;
  readonly bootstrap: Defaulted<boolean>;
  readonly 'bootstrap-wait': Defaulted<number>;
  readonly join: Defaulted<readonly Address[]>;
  readonly insecure: Defaulted<boolean>;
  readonly 'insecure-remote': Defaulted<boolean>;
  readonly 'tls.ca': Setting<string>;
  readonly 'tls.cert': Setting<string>;
  readonly 'tls.key': Setting<string>;
  readonly 'tls.crl': Setting<string>;
  readonly 'acl.model': Setting<string>;
  readonly 'acl.policy': Setting<string>;
  readonly 'gossip.keyring': Setting<string>;
  readonly 'gossip.profile': Defaulted<'local' | 'lan' | 'wan'>;
  readonly zone: Setting<string>;
  readonly 'target-voters': Defaulted<1 | 3 | 5>;
  readonly 'upgrade.finalize': Defaulted<'automatic' | 'manual'>;
  readonly 'upgrade.assume-stopped': Defaulted<boolean>;
  readonly 'voter.stable-for': Defaulted<number>;
  readonly 'voter.replace-after': Defaulted<number>;
  readonly 'raft.election-timeout': Defaulted<number>;
  readonly 'raft.heartbeat': Defaulted<number>;
  readonly 'raft.disk-timeout': Setting<number>;
  readonly 'raft.wait-for-followers': Defaulted<boolean>;
  readonly 'auto-create': Defaulted<boolean>;
  readonly 'segment.max-bytes': Defaulted<number>;
  readonly 'segment.max-age': Defaulted<number>;
  readonly 'direct-write.min-rate': Defaulted<number>;
  readonly 'retention.max-bytes': Setting<number>;
  readonly 'retention.max-age': Setting<number>;
  readonly 'new-log-retention.max-bytes': Setting<number>;
  readonly 'new-log-retention.max-age': Setting<number>;
  readonly 'small-log.max-bytes': Defaulted<number>;
  readonly 'move.rate': Defaulted<number>;
  readonly 'compaction.rate': Defaulted<number>;
  readonly 'lookup.index-memory': Defaulted<number>;
  readonly 'archive.url': Setting<string>;
  readonly 'archive.read-memory': Defaulted<number>;
  readonly 's3.endpoint': Setting<string>;
  readonly 's3.region': Setting<string>;
  readonly 's3.credentials': Defaulted<'environment' | 'aws'>;
  readonly 's3.credentials-file': Setting<string>;
  readonly 's3.addressing': Setting<'path' | 'host'>;
  readonly 's3.encryption': Setting<'AES256' | 'aws:kms'>;
  readonly 's3.kms-key': Setting<string>;
  readonly 's3.upload-check': Setting<'download' | 'checksum'>;
  readonly 'scrub.rate': Defaulted<number>;
  readonly 'scrub.every': Defaulted<number>;
  readonly 'timeline.remote': Defaulted<boolean>;
  readonly 'timeline.origins': Defaulted<readonly string[]>;
  readonly 'http.token-keys': Setting<string>;
  readonly 'http.token-jwks': Setting<string>;
  readonly 'http.token-ca': Setting<string>;
  readonly 'http.token-issuer': Setting<string>;
  readonly 'http.token-audience': Setting<string>;
  readonly 'http.origins': Defaulted<readonly string[]>;
  readonly 'http.max-requests': Defaulted<number>;
  readonly 'http.max-open-requests': Defaulted<number>;
  readonly 'http.long-poll-timeout': Defaulted<number>;
  readonly 'group-member-timeout': Defaulted<number>;
  readonly 'transactions.max-timeout': Defaulted<number>;
  readonly 'log-level': Defaulted<'debug' | 'info' | 'warn' | 'error'>;
  readonly 'stop-delay': Setting<number>;
  readonly 'leave-on-stop': Defaulted<boolean>;
  readonly 'legacy-clients': Defaulted<boolean>;
}

const day = 86_400_000;
const tebibyte = 2 ** 40;

/** All settings by their paths. `names.ts` derives flags and environment variables from them. */
export const settings: Settings = {
  'node-id': {
    kind: text('1 to 64 letters, digits, ".", "_" or "-", but not "." or ".."', /^(?!\.{1,2}$)[A-Za-z0-9._-]{1,64}$/),
    what: "this node's id; taken from its certificate, if it has one",
  },
  'data-dir': { kind: path('a directory'), what: 'directory for all data of this node', default: 'data' },
  'cluster-name': {
    kind: text('1 to 255 lower-case letters, digits, ".", "_" or "-"', /^[a-z0-9._-]{1,255}$/),
    what: "name of the cluster; the nodes' certificates contain it as their trust domain",
    default: 'commitlog',
  },
  listen: {
    kind: listenAddress,
    what: 'address for clients and other nodes: gRPC on TCP, gossip on UDP',
    default: '127.0.0.1:7654',
  },
  advertise: { kind: address, what: 'address or name that clients and other nodes connect to, if not that of listen' },
  'external.listen': {
    kind: listenAddress,
    what: "additional address for clients outside the nodes' network; nodes do not use it",
  },
  'external.advertise': {
    kind: address,
    what: 'address or name that clients outside connect to, if not that of external.listen',
  },
  'admin-addr': {
    kind: listenAddress,
    what: 'address for health checks, metrics and build information (HTTP)',
    default: '127.0.0.1:7655',
  },
  'http.addr': {
    kind: listenAddress,
    what: 'address for HTTP clients, which read and append to logs as streams; off by default',
  },
  'http.tls-cert': {
    kind: path('a PEM file'),
    what: 'certificate for HTTP clients, followed by any intermediate ones, if not that of tls.cert (PEM)',
  },
  'http.tls-key': { kind: path('a PEM file'), what: 'private key of http.tls-cert (PEM)' },
  'kafka.listen': { kind: listenAddress, what: 'address for Kafka clients; off by default' },
  'kafka.advertise': {
    kind: address,
    what: 'address or name that Kafka clients connect to; by default that of kafka.listen, or the host of advertise',
  },
  'kafka.external-listen': {
    kind: listenAddress,
    what: "additional address for Kafka clients outside the nodes' network",
  },
  'kafka.external-advertise': {
    kind: address,
    what: 'address or name that Kafka clients outside connect to; by default that of kafka.external-listen, or the host of external.advertise',
  },
  'kafka.auto-create': {
    kind: boolean,
    what: 'create a topic that does not exist when a Kafka client first uses it; the same on all nodes',
    default: 'false',
  },
  'kafka.partitions': {
    kind: wholeNumber(1, partitionsMax),
    what: "number of partitions of a new topic, unless Kafka's client chooses it; the same on all nodes",
    default: '1',
  },
  'kafka.allow-missing-eku': {
    kind: boolean,
    what: 'accept client certificates without extended key usage, only from Kafka clients; the same on all nodes',
    default: 'false',
  },
  'kafka.allow-tls12': {
    kind: boolean,
    what: 'accept TLS 1.2 besides 1.3, from Kafka clients; the same on all nodes',
    default: 'false',
  },
  'connections.per-address': {
    kind: wholeNumber(1, 1_000_000),
    what: 'client connections from one IP address to each listener; if not set, an address may use all that others do not need',
  },
  bootstrap: {
    kind: boolean,
    what: 'create a new cluster on the first start; together with join: only if no other node belongs to one',
    default: 'false',
  },
  'bootstrap-wait': {
    kind: duration(0, day),
    what: 'time for which a new node with bootstrap listens for former peers before it creates a cluster',
    default: '3 s',
  },
  join: {
    kind: addresses,
    what: 'nodes of the cluster to join on the first start; together with bootstrap: all nodes, as they advertise themselves',
    default: '',
  },
  insecure: {
    kind: boolean,
    what: 'run without TLS and access control; on loopback only, to try it out',
    default: 'false',
  },
  'insecure-remote': {
    kind: boolean,
    what: 'with insecure: accept connections from other machines, which then have full access; for trials in a container',
    default: 'false',
  },
  'tls.ca': { kind: path('a PEM file'), what: 'CA certificates used to verify clients and other nodes (PEM)' },
  'tls.cert': { kind: path('a PEM file'), what: "this node's certificate, followed by any intermediate ones (PEM)" },
  'tls.key': { kind: path('a PEM file'), what: "this node's private key (PEM)" },
  'tls.crl': { kind: path('a PEM file'), what: 'certificate revocation lists (PEM)' },
  'acl.model': { kind: path('a Casbin model'), what: 'access control model, if not the built-in one (Casbin)' },
  'acl.policy': { kind: path('a Casbin policy'), what: 'access control policy: who may do what to which log (Casbin)' },
  'gossip.keyring': { kind: path('a keyring'), what: 'keys that encrypt gossip, one per line' },
  'gossip.profile': {
    kind: choice(['local', 'lan', 'wan']),
    what: 'timing of gossip, for nodes on one machine, in one region, or further apart',
    default: 'lan',
  },
  zone: {
    kind: text('1 to 64 letters, digits, ".", "_" or "-"', /^[A-Za-z0-9._-]{1,64}$/),
    what: 'place that can fail as a whole, such as a rack or a data center; the replicas of a log go to different zones',
  },
  'target-voters': {
    kind: oneOf([1, 3, 5]),
    what: 'number of voting nodes in a new cluster; `commitlog cluster target-voters` changes it later',
    default: '3',
  },
  'upgrade.finalize': {
    kind: choice(['automatic', 'manual']),
    what: 'automatic: an upgrade is final once all nodes run the new release; manual, on any node: it can be rolled back until `commitlog cluster finalize`',
    default: 'automatic',
  },
  'upgrade.assume-stopped': {
    kind: boolean,
    what: 'in an upgrade that needs a stop of all nodes: count nodes that do not answer as stopped, instead of waiting for them',
    default: 'false',
  },
  'voter.stable-for': {
    kind: duration(1, day),
    what: 'time a node must have kept up with the log before it becomes a voter',
    default: '5 s',
  },
  'voter.replace-after': {
    kind: duration(1, 366 * day),
    what: 'time a voter must have been down before another node replaces it',
    default: '10 min',
  },
  'raft.election-timeout': {
    kind: duration(200, 60_000),
    what: 'time without a heartbeat until a new leader is elected; the same on all nodes',
    default: '1 s',
  },
  'raft.heartbeat': {
    kind: duration(100, 10_000),
    what: "interval of the leader's heartbeats, at most half of the election timeout; the same on all nodes",
    default: '100 ms',
  },
  'raft.disk-timeout': {
    kind: duration(200, 60_000),
    what: 'time with a stalled disk until a leader hands over; if not set, the election timeout',
  },
  'raft.wait-for-followers': {
    kind: boolean,
    what: 'throttle appends to a log while a running follower is 256 MiB behind; false lets it fall further behind; the same on all nodes',
    default: 'true',
  },
  'auto-create': {
    kind: boolean,
    what: 'create a log that does not exist at the first append to it; the same on all nodes',
    default: 'false',
  },
  'segment.max-bytes': { kind: bytes(2 ** 20, 2 ** 31), what: 'maximum segment size', default: '1 GiB' },
  'segment.max-age': {
    kind: duration(1000, 366 * day),
    what: "age of a segment's first record at which a new segment begins",
    default: '7 d',
  },
  'direct-write.min-rate': {
    kind: bytes(0, 2 ** 40),
    what: 'bytes appended per second from which a replica without readers bypasses the page cache; 0 turns that off',
    default: '32 MiB',
  },
  'retention.max-bytes': {
    kind: bytes(2 ** 20, 1024 * tebibyte),
    removesRecords: true,
    what: 'size of the log "default" above which its oldest records are deleted; unlimited if not set',
  },
  'retention.max-age': {
    kind: duration(1000, 36_600 * day),
    removesRecords: true,
    what: 'age after which records of the log "default" are deleted; unlimited if not set',
  },
  'new-log-retention.max-bytes': {
    kind: bytes(2 ** 20, 1024 * tebibyte),
    removesRecords: true,
    what: 'size limit of a new log or partition whose creator gives no retention; unlimited if not set; the same on all nodes',
  },
  'new-log-retention.max-age': {
    kind: duration(1000, 36_600 * day),
    removesRecords: true,
    what: 'age limit of a new log whose creator gives no retention; unlimited if not set; the same on all nodes',
  },
  'small-log.max-bytes': {
    kind: bytes(0, 2 ** 30),
    what: 'size above which a log always gets its own files and Raft group; 0 turns sharing off',
    default: '1 GiB',
  },
  'move.rate': {
    kind: bytes(2 ** 10, 2 ** 40),
    what: 'bytes per second that a new replica of a log copies, in addition to new records; not for "default"',
    default: '32 MiB',
  },
  'compaction.rate': {
    kind: bytes(2 ** 10, 2 ** 40),
    what: 'bytes per second that compaction copies, for all logs that this node leads',
    default: '32 MiB',
  },
  'lookup.index-memory': {
    kind: bytes(2 ** 20, 2 ** 32),
    what: 'memory for the indexes of keys, which lookups in compacted logs use',
    default: '256 MiB',
  },
  'archive.url': {
    kind: bucketUrl,
    what: 'bucket for the older records of logs with an archive, such as s3://acme/archive; the same on all nodes',
  },
  'archive.read-memory': {
    kind: bytes(2 ** 24, 2 ** 34),
    what: 'memory for the archived records that this node reads',
    default: '64 MiB',
  },
  's3.endpoint': {
    kind: endpoint,
    what: 'URL of the server with the bucket; by default AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or AWS',
  },
  's3.region': {
    kind: text('a region of letters, digits and hyphens, such as eu-west-1', /^[a-z\d]([a-z\d-]{0,30}[a-z\d])?$/i),
    what: 'region of the bucket; by default AWS_REGION, AWS_DEFAULT_REGION, or us-east-1',
  },
  's3.credentials': {
    kind: credentialSource,
    what: 'source of the keys: environment for AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or aws for profiles and roles too',
    default: 'environment',
  },
  's3.credentials-file': {
    kind: path('an AWS credentials file'),
    what: 'AWS credentials file with one profile, instead of the environment; changes need no restart',
  },
  's3.addressing': {
    kind: choice(['path', 'host']),
    what: 'where requests to s3.endpoint name the bucket: in the path (the default), or in the host',
  },
  's3.encryption': {
    kind: encryption,
    what: 'server-side encryption that each upload asks for: AES256 or aws:kms',
  },
  's3.kms-key': {
    kind: text('the id, alias or ARN of a KMS key', /^[!-~]{1,2048}$/),
    what: 'id, alias or ARN of the key for s3.encryption aws:kms; by default the server chooses it',
  },
  's3.upload-check': {
    kind: choice(['download', 'checksum']),
    what: "how each upload is checked: by a download (the default), or by the server's test of its checksum",
  },
  'scrub.rate': {
    kind: bytes(0, 2 ** 40),
    what: 'bytes read per second to find damage on the disk; 0 turns the search off',
    default: '8 MiB',
  },
  'scrub.every': {
    kind: duration(60_000, 366 * day),
    what: 'time between two searches of the whole log for damage',
    default: '7 d',
  },
  'timeline.remote': {
    kind: boolean,
    what: 'let other machines read the timeline and the trace on admin-addr',
    default: 'false',
  },
  'timeline.origins': {
    kind: origins,
    what: "origins of other nodes' timeline pages that may read this node's trace",
    default: '',
  },
  'http.token-keys': {
    kind: path('a keyring'),
    what: 'keys that sign tokens for HTTP and Kafka clients, one per line; the same on all nodes',
  },
  'http.token-jwks': {
    kind: secureUrlOrPath,
    what: 'URL or file of the keys of an external issuer of tokens (JSON Web Key Set)',
  },
  'http.token-ca': {
    kind: path('a file'),
    what: 'CA certificates used to verify the server of http.token-jwks (PEM); by default those of Node.js',
  },
  'http.token-issuer': {
    kind: text('the claim iss of the tokens'),
    what: 'name of the external issuer, its claim iss',
  },
  'http.token-audience': {
    kind: text('the claim aud of the tokens'),
    what: "what the external issuer's tokens must name in their claim aud",
  },
  'http.origins': {
    kind: originsOrAll,
    what: 'origins of web pages that may use HTTP (CORS); * for all',
    default: '',
  },
  'http.max-requests': {
    kind: wholeNumber(1, 1_000_000),
    what: 'HTTP requests per second with one token, or from one address without a token',
    default: '10000',
  },
  'http.max-open-requests': {
    kind: wholeNumber(1, 1_000_000),
    what: 'HTTP requests at once, live reads included, with one token, or from one address without a token',
    default: '10000',
  },
  'http.long-poll-timeout': {
    kind: duration(1000, 50_000),
    what: 'how long a long poll waits for new records; keep it below the timeout of any proxy',
    default: '20 s',
  },
  'group-member-timeout': {
    kind: duration(3000, 600_000),
    what: 'how long a silent member of a consumer group keeps its logs while its connection is open, as when a handler blocks its process',
    default: '15 s',
  },
  'transactions.max-timeout': {
    kind: duration(1000, 604_800_000),
    what: "longest timeout that a producer may choose for its transactions; an open one delays its logs' readers for up to this long",
    default: '1 h',
  },
  'log-level': {
    kind: choice(['debug', 'info', 'warn', 'error']),
    what: 'least severe messages that are written to standard error',
    default: 'info',
  },
  'stop-delay': {
    // Process managers usually wait for 60 s, and the stop itself may take 35.
    kind: duration(0, 25_000),
    what: 'how long the node keeps serving after SIGTERM, until load balancers have noticed; by default 5 s if it has served HTTP clients and is not the only node, otherwise 0',
  },
  'leave-on-stop': { kind: boolean, what: 'leave the cluster permanently when this node stops', default: 'false' },
  'legacy-clients': {
    kind: boolean,
    what: 'answer log.v1 clients like the older service: gRPC status 404 outside the log, streams may start beyond its end',
    default: 'false',
  },
};

export type SettingPath = keyof Settings;

type ValueOf<P extends SettingPath> = Settings[P] extends Setting<infer T> ? T : never;

/** The value of every setting, by its path. Settings without a default may be `undefined`. */
export type Configuration = {
  readonly [P in SettingPath]: Settings[P] extends { readonly default: string } ? ValueOf<P> : ValueOf<P> | undefined;
};

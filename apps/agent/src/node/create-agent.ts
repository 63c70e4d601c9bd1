import { existsSync, readFileSync } from 'node:fs';
import { S3Bucket } from '@commitlog/bucket/s3';
import type { Logger } from '@commitlog/runtime';
import { nodeClock, nodeDatagrams, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { livePage } from '@commitlog/timeline';
import { Agent, type AgentComponents } from '../agent.js';
import { resolveConfiguration } from '../configuration/configuration.js';
import type { Configuration, SettingPath } from '../configuration/settings.js';
import { descriptorsMax } from './descriptors.js';
import { nodeHostNames } from './host-names.js';
import { serveHttp } from './http.js';
import { openLogOutput } from './log-output.js';
import { patientFiles } from './patient-files.js';

/**
 * Settings by their paths, as in a YAML file: `{ 'node-id': 'n1', 'retention.max-age': '7 d' }`.
 */
export type AgentSettings = Readonly<Partial<Record<SettingPath, string | number | boolean | readonly string[]>>>;

export interface CreateAgentOptions {
  /** The agent's log. Default: standard error. */
  readonly logger?: Logger;
  /** Called when this node has failed permanently. The process should exit. */
  readonly onFailed?: (error: unknown) => void;
  /** Called when `stop` has closed everything. */
  readonly onStopped?: () => void;
  /** Replaces the bucket of the settings, in tests. */
  readonly openBucket?: AgentComponents['openBucket'];
}

/**
 * Creates an agent that uses this machine's disk, network and clock.
 *
 * ```ts
 * const settings = { 'node-id': 'n1', 'data-dir': './n1', insecure: true, bootstrap: true };
 * const agent = createAgent(settings);
 * await agent.start();
 * console.log(agent.address);
 * await agent.stop();
 * ```
 *
 * @throws ConfigurationError with all mistakes in the settings
 */
export function createAgent(settings: AgentSettings, options: CreateAgentOptions = {}): Agent {
  return agentOf(resolveConfiguration({ settings, environment: { HOME: process.env.HOME } }).configuration, options);
}

/** Creates an agent with a complete configuration. */
export function agentOf(configuration: Configuration, options: CreateAgentOptions = {}): Agent {
  const { logger = openLogOutput({ level: configuration['log-level'] }), onFailed, onStopped } = options;
  return new Agent(configuration, {
    files: patientFiles(nodeFiles, nodeClock),
    clock: nodeClock,
    random: nodeRandom,
    datagrams: nodeDatagrams,
    hosts: nodeHostNames,
    serveHttp,
    loadKafkaSockets: async () => (await import('./kafka-sockets.js')).kafkaSockets(),
    openBucket: options.openBucket ?? (() => bucketOf(configuration)),
    timelinePage: livePage,
    version,
    descriptorsMax: descriptorsMax(),
    logger,
    ...(onFailed && { onFailed }),
    ...(onStopped && { onStopped }),
  });
}

function bucketOf(configuration: Configuration): S3Bucket | undefined {
  const {
    'archive.url': url,
    's3.endpoint': endpoint,
    's3.region': region,
    's3.credentials-file': file,
    's3.addressing': addressing,
    's3.encryption': encryption,
    's3.kms-key': kmsKey,
    's3.upload-check': uploadCheck,
  } = configuration;
  if (url === undefined) return undefined;
  const credentials = file === undefined ? configuration['s3.credentials'] : { file };
  const settings = { url, endpoint, region, credentials, addressing, encryption, kmsKey, uploadCheck };
  return new S3Bucket(settings, { environment: process.env });
}

/** Version of this package. Its directory is above src/node, or above dist. */
export const version: string = (() => {
  const candidates = ['../package.json', '../../package.json'].map((path) => new URL(path, import.meta.url));
  return (JSON.parse(readFileSync(candidates.find(existsSync)!, 'utf8')) as { version: string }).version;
})();

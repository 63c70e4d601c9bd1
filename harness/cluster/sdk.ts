import type { ProcessCluster } from './process-cluster.js';

/** The part of the SDK that these suites use. */
export interface Sdk {
  connect(settings: object): Promise<SdkConnection>;
}

/** The first releases have only the calls of {@link SdkLog}. */
export interface SdkConnection extends SdkLog {
  readonly logs: {
    create(name: string, settings: object): Promise<unknown>;
    delete(name: string): Promise<unknown>;
    undelete(name: string): Promise<unknown>;
    change(name: string, settings: object): Promise<unknown>;
    adopt(name: string, options: object): Promise<unknown>;
    describe(name: string): Promise<{ readonly logs: readonly { readonly retention: object }[] }>;
    trim(name: string, options: { readonly before: number }): Promise<number>;
    compact(name: string): Promise<readonly { readonly run?: SdkCompactionRun }[]>;
  };
  log(name: string): SdkLog & SdkProducer & { producer(): SdkPacedProducer };
  table(name: string, options?: object): Promise<SdkTable>;
  partitioned(name: string, partitions?: number, settings?: object): Promise<SdkPartitionedLog>;
  producer(): SdkProducer;
  consumer(settings: object): SdkConsumer;
}

interface SdkCompactionRun {
  readonly recordsBefore: number;
  readonly recordsAfter: number;
}

interface SdkTable extends Iterable<[string, Uint8Array]> {
  readonly size: number;
  get(key: string): Uint8Array | undefined;
  close(): Promise<void>;
}

export interface SdkPartitionedLog {
  partitionOf(key: string): { readonly name: string };
  append(value: Uint8Array, options: { readonly key: string }): Promise<unknown>;
  read(): AsyncIterable<{ readonly partition: number; readonly key: Buffer; readonly value: Uint8Array }>;
}

export interface SdkConsumer {
  readonly logs: readonly { readonly cursor: number }[];
  transform(target: object, handler: (record: { readonly value: Uint8Array }) => object): Promise<void>;
  close(): Promise<void>;
}

export type SdkRecord =
  | { readonly value: Uint8Array; readonly key?: string }
  | { readonly key: string; readonly tombstone: true };

interface SdkProducer extends Pick<SdkLog, 'append'> {
  appendBatch(records: readonly SdkRecord[]): Promise<{ readonly firstOffset: number }>;
}

interface SdkPacedProducer extends Pick<SdkLog, 'append' | 'close'> {
  readonly ready: Promise<void>;
}

export interface SdkLog {
  append(value: Uint8Array): Promise<{ readonly offset: number }>;
  read(options: object): AsyncIterable<SdkStoredRecord>;
  close(): Promise<void>;
}

interface SdkStoredRecord {
  readonly offset: number;
  readonly key?: Buffer | undefined;
  readonly value: Uint8Array;
  readonly isTombstone?: boolean;
}

/**
 * The SDK's sources. The SDK's tests depend on the agent, so the agent cannot import it by name.
 */
export const sdkOfThisTree: string = new URL('../../apps/client/src/index.ts', import.meta.url).href;

/**
 * The SDK that users install, bundled by `npm run prepare`. Benchmarks and fault scenarios use it,
 * because the loader of the sources makes closures slower.
 */
export const installedSdk: string = new URL('../../dist/lib/index.js', import.meta.url).href;

/**
 * Connects an application to all nodes of a cluster.
 *
 * @param sdk URL of the SDK's main file, of any release
 */
export async function connectSdk(sdk: string, cluster: ProcessCluster, settings: object = {}): Promise<SdkConnection> {
  const module = (await import(sdk)) as Sdk;
  return await module.connect({ ...sdkSettingsOf(cluster), ...settings });
}

export function sdkSettingsOf(cluster: ProcessCluster): object {
  return { servers: cluster.nodes.map((node) => cluster.addressOf(node)), tls: cluster.tlsFiles('writer') };
}

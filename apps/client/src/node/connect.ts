import { hostname } from 'node:os';
import { inspect } from 'node:util';
import { ChannelCredentials, ClientTls, pemFiles, type TlsMaterial } from '@commitlog/api/client';
import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { ClientScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { invalid } from '../failures.js';
import { Client } from '../handles/client.js';
import { bytes, type Codec, requireCodec } from '../public/codec.js';
import type { Commitlog } from '../public/commitlog.js';
import { durationSetting } from '../public/duration.js';
import { requireOptions } from '../public/known-options.js';
import { requireWithin } from '../public/options.js';
import { type ConnectSettings, requireSettings, serversOf, type TlsSettings } from '../public/settings.js';
import { callerClock } from './clock.js';
import { ConsumerObservation } from './consumer-observation.js';
import { observeAppends, observeCluster, observeReads } from './observation.js';
import { observeCalls, tracedRecord } from './trace-context.js';
import { reportUnlessSeen } from './unseen-failures.js';
import { WeakValues } from './weak-values.js';

/**
 * Connects to a cluster.
 *
 * ```ts
 * const tls = { ca: 'ca.crt', cert: 'me.crt', key: 'me.key' };
 * await using client = await connect({ servers: 'n1.example:7654', tls });
 * ```
 *
 * @throws CommitlogError `INVALID_ARGUMENT` for invalid settings or certificates. Unless `lazy`:
 * `UNAVAILABLE` if no server responds within `deadline`, and at once if the TLS settings do not fit
 */
export async function connect<T = Uint8Array>(settings: ConnectSettings<T>): Promise<Commitlog<T>> {
  requireSettings(settings, "{ servers: 'n1.example:7654', tls }");
  requireOptions('connect', settings);
  const { pendingBytesMax = 16 * mebibyte, lazy = false } = settings;
  const { compression = 'none', traceHeaders = false, zone } = settings;
  const servers = serversOf(settings.servers);
  const deadlineMs = durationSetting(settings, 'deadline', 1);
  requireWithin('pendingBytesMax', pendingBytesMax, 2 * mebibyte, 2 ** 40);
  if (compression !== 'none' && compression !== 'lz4') {
    const message = `compression: expected "none" or "lz4", got ${JSON.stringify(compression)}`;
    throw new CommitlogError('INVALID_ARGUMENT', message);
  }
  if (zone !== undefined && !(typeof zone === 'string' && /^[A-Za-z0-9._-]{1,64}$/.test(zone)))
    throw invalid(`zone: expected 1 to 64 letters, digits, ".", "_" or "-", got ${inspect(zone)}`);
  // Without a codec, `T` is bytes.
  const codec = settings.codec ?? (bytes() as unknown as Codec<T>);
  requireCodec(codec, 'encode', 'decode');
  const { credentials, close } = await credentialsOf(settings);
  const scope = new ClientScope(
    {
      servers,
      deadlineMs: deadlineMs ?? 10_000,
      isPatient: deadlineMs === undefined,
      pendingBytesMax,
      compression,
      zone,
    },
    {
      credentials,
      clock: callerClock,
      backgroundClock: nodeClock,
      random: nodeRandom,
      host: `${hostname()}:${process.pid}`,
      weakMap: () => new WeakValues(),
      defer: (work) => process.nextTick(work),
      callObservers: [observeCalls()],
      senderObserver: (name) => observeAppends(name, traceHeaders),
      consumerObserver: (group) => new ConsumerObservation(group, traceHeaders),
      readObserver: observeReads,
      ...(traceHeaders && { withTrace: tracedRecord }),
      warn,
      reportUnlessSeen,
      onCluster: observeCluster,
      onClosed: close,
    },
  );
  try {
    if (!lazy) await scope.connections.reach(scope.connections.cluster);
  } catch (error) {
    await scope.close();
    throw error;
  }
  return new Client(scope, codec);
}

const mebibyte = 1024 * 1024;

/** The messages of the warnings so far, of all clients. */
const warned = new Set<string>();
const warningsMax = 100;

function warn(problem: CommitlogError): void {
  if (warned.has(problem.message) || warned.size === warningsMax) return;
  warned.add(problem.message);
  process.emitWarning(problem.message, { type: 'CommitlogWarning', code: problem.code });
}

async function credentialsOf({ tls, insecure = false }: Pick<ConnectSettings, 'tls' | 'insecure'>) {
  if (tls === undefined && !insecure) {
    throw invalid('tls: expected { ca, cert, key }; for a cluster without TLS, set insecure: true');
  }
  if (tls === undefined) return { credentials: ChannelCredentials.createInsecure(), close: () => {} };
  if (insecure) throw invalid('expected either tls or insecure: true, got both');
  try {
    const credentials = await ClientTls.open(materialOf(tls));
    return { credentials, close: () => credentials.close() };
  } catch (cause) {
    throw invalid(`tls: ${cause instanceof Error ? cause.message : cause}`, cause);
  }
}

/** Reads paths again at each call; PEM text stays the same. */
function materialOf({ ca, cert, key }: TlsSettings): () => Promise<TlsMaterial> {
  const all = { ca, cert, key };
  for (const [name, value] of Object.entries(all)) {
    if (value === undefined) throw new TypeError(`${name} is missing: a path, or PEM`);
  }
  const isPem = Object.values(all).map((value) => Buffer.isBuffer(value) || value.includes('-----BEGIN'));
  if (isPem.every((is) => is)) return async () => all;
  if (isPem.some((is) => is)) throw new TypeError('ca, cert and key must be three paths or three PEM texts');
  return pemFiles(all as Record<keyof typeof all, string>);
}

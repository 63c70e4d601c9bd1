import { checkRegularly } from './regular-checks.js';

/** How often a connection is checked within `silentMsMax`. */
const checksPerSilence = 4;
/**
 * After this number of checks without data, the server is pinged. With 1, a client that gets data
 * once a second, as consumers do, would also send a ping each second.
 */
const silentChecksMax = 2;

/** See `ChannelInit`. */
export interface SilenceLimit {
  readonly silentMsMax: number;
  readonly silenceGraceMs?: (() => number) | undefined;
}

/** A client's connection to a server. */
export interface WatchedConnection {
  /** Whether it has open calls, and reads. */
  expectsData(): boolean;
  bytesRead(): number;
  ping(): void;
  close(): void;
}

/**
 * Closes a connection that has calls and receives no data for a while, although the server was
 * pinged. Time during which this process was blocked does not count.
 *
 * @returns a function that ends the checks
 */
export function closeWhenSilent(
  { silentMsMax, silenceGraceMs }: SilenceLimit,
  connection: WatchedConnection,
): () => void {
  const everyMs = silentMsMax / checksPerSilence;
  let bytesRead = 0;
  let silentChecks = 0;
  return checkRegularly(everyMs, () => {
    const bytesBefore = bytesRead;
    bytesRead = connection.bytesRead();
    silentChecks = connection.expectsData() && bytesRead === bytesBefore ? silentChecks + 1 : 0;
    if (silentChecks === silentChecksMax) connection.ping();
    const overMs = (silentChecks - checksPerSilence) * everyMs;
    if (overMs > 0 && overMs > (silenceGraceMs?.() ?? 0)) connection.close();
  });
}

import { Buffer } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import type { Clock } from '@commitlog/runtime';
import { wordsOf } from '../errors.js';

export interface Download {
  readonly url: URL;
  /** CA certificates that replace those of Node.js, PEM. `fetch` has no such option. */
  readonly ca: string | undefined;
  readonly bytesMax: number;
}

const timeoutMs = 5000;
/** Some firewalls refuse requests without a user agent. */
const headers = { accept: 'application/json, application/jwk-set+json', 'user-agent': 'commitlog' };

/**
 * Fetches a JSON document. Follows no redirects.
 *
 * @throws Error whose message names no address, so that clients may read it
 */
export async function download({ url, ca, bytesMax }: Download, clock: Clock): Promise<Buffer> {
  const { get } = url.protocol === 'https:' ? await import('node:https') : await import('node:http');
  const options = { headers, ca };
  const request = get(url, options);
  let isLate = false;
  const timer = clock.after(timeoutMs, () => {
    isLate = true;
    request.destroy();
  });
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request.on('response', resolve).on('error', reject);
    });
    if (response.statusCode !== 200) throw new Error(`expected the status 200, got ${response.statusCode}`);
    return await bodyOf(response, bytesMax);
  } catch (error) {
    request.destroy();
    const problem = error instanceof Error && 'code' in error ? `fetch failed (${error.code})` : wordsOf(error);
    throw new Error(isLate ? `no answer within ${timeoutMs / 1000} s` : problem, { cause: error });
  } finally {
    timer.cancel();
  }
}

async function bodyOf(response: AsyncIterable<Buffer>, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new Error(`expected at most ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

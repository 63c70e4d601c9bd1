import { Buffer } from 'node:buffer';
import type { Clock } from '@commitlog/runtime';
import type { FastifyRequest, RawRequestDefaultExpression, RawServerBase } from 'fastify';
import { HttpError, retryAfter } from './http-error.js';

/** Clients that are still sending do not read a response, and would see a broken connection. */
const discardedBytesMax = 64 * 1024 * 1024;
/** Bodies up to this size do not count. Only the number of open requests limits them. */
const smallBytesMax = 64 * 1024;
/** How long a body may take. Node.js has no such limit for HTTP/2. */
export const bodyMsMax = 300_000;

/** Limits the memory for all large bodies together, until their requests are answered. */
export class BodyMemory {
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** @returns whether there is space */
  take(bytes: number): boolean {
    if (this.#bytes + bytes > this.#bytesMax) return false;
    this.#bytes += bytes;
    return true;
  }

  giveBack(bytes: number): void {
    this.#bytes -= bytes;
  }
}

export interface Body {
  readonly bytes: Buffer;
  /** Gives its memory back. Call this once the request is answered. */
  readonly release: () => void;
}

export interface BodyLimits {
  readonly bytesMax: number;
  readonly memory: BodyMemory;
  readonly clock: Clock;
}

/**
 * The gateway does not decompress a body, and would store the compressed bytes as the content.
 *
 * @throws HttpError 415 for a content coding (RFC 9110 §8.4, §12.5.3), 501 for a transfer coding
 *   that Node.js does not decode (RFC 9112 §6.1)
 */
export function requireUnencoded(headers: FastifyRequest['headers']): void {
  const { 'content-encoding': content, 'transfer-encoding': transfer } = headers;
  if (hasOtherCoding(content, 'identity')) {
    const message = `the body has "Content-Encoding: ${content}": send it uncompressed, without this header`;
    throw new HttpError(415, message, { 'accept-encoding': 'identity' });
  }
  if (hasOtherCoding(transfer, 'chunked')) {
    const message = `the body has "Transfer-Encoding: ${transfer}": send it uncompressed, with "chunked" only`;
    throw new HttpError(501, message);
  }
}

function hasOtherCoding(header: string | undefined, accepted: string): boolean {
  if (header === undefined) return false;
  return header.split(',').some((coding) => !['', 'identity', accepted].includes(coding.trim().toLowerCase()));
}

/**
 * Reads the body of a request.
 *
 * @throws HttpError 413 if it is too large, 503 if other bodies take the memory, 408 if it takes
 *   too long, 400 if it is cut off
 */
export async function readBody(body: FastifyRequest['raw'], { bytesMax, memory, clock }: BodyLimits): Promise<Body> {
  let taken = 0;
  const release = (): void => {
    memory.giveBack(taken);
    taken = 0;
  };
  return await new Promise<Body>((resolve, reject) => {
    let chunks: Buffer[] = [];
    let length = 0;
    let isRefused = false;
    const discard = (): void => {
      isRefused = true;
      chunks = [];
      release();
    };
    const refuse = (error: HttpError): void => {
      discard();
      reject(error);
    };
    const refusal = (): HttpError =>
      length > bytesMax
        ? new HttpError(413, `the body is too large: send at most ${bytesMax} bytes in a request`)
        : new HttpError(503, 'too many large requests at once: try again later', retryAfter(1000));
    body.on('data', (chunk: Buffer) => {
      length += chunk.length;
      if (length > discardedBytesMax) refuse(refusal());
      if (isRefused) return;
      const missing = length > smallBytesMax ? length - taken : 0;
      if (length > bytesMax || !memory.take(missing)) return discard();
      taken += missing;
      chunks.push(chunk);
    });
    const onCut = (): void => {
      timer.cancel();
      refuse(new HttpError(400, 'the body was cut off: send the request again'));
    };
    const timer = clock.after(bodyMsMax, () => {
      const seconds = bodyMsMax / 1000;
      refuse(new HttpError(408, `the body did not arrive within ${seconds} seconds: send smaller requests`));
    });
    body.on('end', () => {
      timer.cancel();
      // It takes time to create an error, and every body is closed in the end.
      body.off('close', onCut);
      if (isReset(body)) onCut();
      else if (isRefused) refuse(refusal());
      else resolve({ bytes: chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks, length), release });
    });
    body.on('error', onCut).on('close', onCut);
  });
}

/** Node.js also ends an HTTP/2 body normally if its stream is reset with the code NO_ERROR. */
function isReset(body: RawRequestDefaultExpression<RawServerBase>): boolean {
  return 'stream' in body && body.stream.aborted;
}

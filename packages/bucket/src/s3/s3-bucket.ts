import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { GetObjectCommandOutput, PutObjectCommandInput, S3Client } from '@aws-sdk/client-s3';
import { untilAborted } from '@commitlog/runtime';
import { probePrefix } from '../access.js';
import {
  type Bucket,
  type ByteRange,
  type ListOptions,
  type Page,
  type PutOptions,
  type RequestOptions,
  urlOf,
} from '../bucket.js';
import { BucketError, damagedError, isBucketError } from '../errors.js';
import { contentBytesMax, pageSizeMax, requireContent, requireKey, requirePageSize, requireRange } from '../limits.js';
import { errorOf, type FailedRequest, type Failure, notS3 } from './failures.js';
import { type S3Components, type S3Settings, type Target, targetOf } from './settings.js';

type Library = typeof import('./library.js');
type Send<T> = (client: S3Client, library: Library, options: { abortSignal?: AbortSignal }) => Promise<T>;

/** Makes one attempt for each call, without a deadline: wrap it in `withRetries`. */
export class S3Bucket implements Bucket {
  readonly url: string;
  readonly verifiesUploads: boolean;
  readonly #target: Target;
  readonly #settings: S3Settings;
  readonly #components: S3Components;
  #client: S3Client | undefined;
  #hasWorked = false;
  #hasRefusedWrongChecksum = false;

  /** @throws BucketError `settings` for an invalid setting */
  constructor(settings: S3Settings, components: S3Components) {
    this.#target = targetOf(settings, components);
    this.url = this.#target.url;
    this.verifiesUploads = settings.uploadCheck === 'checksum';
    this.#settings = settings;
    this.#components = components;
  }

  async put(key: string, content: Uint8Array, { ifAbsent, signal }: PutOptions = {}): Promise<void> {
    requireContent(content);
    const input = { ...this.#uploadOf(key, content, await md5Of(content)), IfNoneMatch: ifAbsent ? '*' : undefined };
    if (this.verifiesUploads && !this.#hasRefusedWrongChecksum) await this.#probeChecksum(signal);
    await this.#request('s3:PutObject', key, signal, (client, { PutObjectCommand }, options) =>
      client.send(new PutObjectCommand(input), options),
    );
  }

  async get(key: string, { signal, onBytes }: RequestOptions = {}): Promise<Buffer> {
    const input = this.#locate(key);
    return await this.#request('s3:GetObject', key, signal, async (client, { GetObjectCommand }, options) =>
      bodyOf(await client.send(new GetObjectCommand(input), options), urlOf(this, key), onBytes),
    );
  }

  async getRange(key: string, range: ByteRange, { signal, onBytes }: RequestOptions = {}): Promise<Buffer> {
    requireRange(range);
    const input = { ...this.#locate(key), Range: `bytes=${range.at}-${range.at + range.bytes - 1}` };
    return await this.#request('s3:GetObject', key, signal, async (client, { GetObjectCommand }, options) => {
      try {
        return await bodyOf(await client.send(new GetObjectCommand(input), options), urlOf(this, key), onBytes, range);
      } catch (error) {
        // The object ends before the range begins.
        if ((error as Failure).$response?.statusCode === 416) return Buffer.alloc(0);
        throw error;
      }
    });
  }

  async list({ prefix = '', startAfter, limit = pageSizeMax, token, signal }: ListOptions = {}): Promise<Page> {
    requirePageSize(limit);
    const { bucket, prefix: root } = this.#target;
    const input = {
      Bucket: bucket,
      Prefix: root + prefix,
      StartAfter: startAfter && token === undefined ? root + startAfter : undefined,
      MaxKeys: limit,
      ContinuationToken: token,
    };
    const answer = await this.#request('s3:ListBucket', prefix, signal, (client, { ListObjectsV2Command }, options) =>
      client.send(new ListObjectsV2Command(input), options),
    );
    const { IsTruncated: hasMore, NextContinuationToken: next, Contents: listed = [] } = answer;
    // The library takes a web page for an empty listing.
    if (hasMore === undefined) throw new BucketError('settings', this.url, notS3);
    if (hasMore && (!next || next === token)) {
      throw new BucketError('unsupported', this.url, 'the server cannot continue a listing: it needs ListObjectsV2');
    }
    // Web consoles create a "folder" as an object whose key ends with a slash.
    const objects = listed.flatMap(({ Key: key = '', Size: bytes = 0 }) =>
      key.endsWith('/') ? [] : [{ key: key.slice(root.length), bytes }],
    );
    return { objects, token: hasMore ? next : undefined };
  }

  async delete(key: string, { signal }: RequestOptions = {}): Promise<void> {
    const input = this.#locate(key);
    await this.#request('s3:DeleteObject', key, signal, (client, { DeleteObjectCommand }, options) =>
      client.send(new DeleteObjectCommand(input), options),
    ).catch((error: unknown) => {
      // Unlike AWS, a compatible server may report a missing object.
      if (!isBucketError(error, 'missing')) throw error;
    });
  }

  /** Ends the open connections. A later request opens a new one, so abort pending calls first. */
  close(): void {
    this.#client?.destroy();
  }

  /** @throws BucketError `unsupported` if the server accepts an upload with a wrong checksum */
  async #probeChecksum(signal: AbortSignal | undefined): Promise<void> {
    const key = `${probePrefix}checksum`;
    const input = this.#uploadOf(key, Buffer.from('damaged'), await md5Of(Buffer.from('intact')));
    await this.#request('s3:PutObject', key, signal, async (client, { PutObjectCommand }, options) => {
      try {
        await client.send(new PutObjectCommand(input), options);
      } catch (error) {
        if (!/^(BadDigest|InvalidDigest)$/.test((error as Failure).Code ?? '')) throw error;
        this.#hasRefusedWrongChecksum = true;
      }
    });
    if (this.#hasRefusedWrongChecksum) return;
    await this.delete(key, { signal });
    const problem = 'the server has accepted an upload with a wrong checksum: set --s3-upload-check to download';
    throw new BucketError('unsupported', this.url, problem);
  }

  #uploadOf(key: string, content: Uint8Array, md5: string): PutObjectCommandInput {
    const { encryption, kmsKey } = this.#settings;
    return {
      ...this.#locate(key),
      Body: content,
      ContentMD5: md5,
      ServerSideEncryption: encryption,
      SSEKMSKeyId: kmsKey,
    };
  }

  #locate(key: string): { Bucket: string; Key: string } {
    requireKey(key);
    return { Bucket: this.#target.bucket, Key: this.#target.prefix + key };
  }

  async #request<T>(
    action: FailedRequest['action'],
    key: string,
    signal: AbortSignal | undefined,
    send: Send<T>,
  ): Promise<T> {
    const library = await import('./library.js');
    signal?.throwIfAborted();
    this.#client ??= library.createClient(this.#target, this.#settings, this.#components);
    try {
      const answer = await untilAborted(send(this.#client, library, signal ? { abortSignal: signal } : {}), signal);
      this.#hasWorked = true;
      return answer;
    } catch (error) {
      signal?.throwIfAborted();
      if (error instanceof BucketError) throw error;
      throw errorOf(error as Failure, { action, url: urlOf(this, key), hasWorked: this.#hasWorked }, this.#target);
    }
  }
}

/** Hashes in steps, so that other work continues during a large upload. */
async function md5Of(content: Uint8Array): Promise<string> {
  const stepBytes = 1024 * 1024;
  const hash = createHash('md5');
  for (let at = 0; at < content.length; at += stepBytes) {
    if (at > 0) await setImmediate();
    hash.update(content.subarray(at, at + stepBytes));
  }
  return hash.digest('base64');
}

async function bodyOf(
  answer: GetObjectCommandOutput,
  url: string,
  onBytes: RequestOptions['onBytes'],
  range?: ByteRange,
): Promise<Buffer> {
  const body = answer.Body as Readable;
  if (range !== undefined && !hasRange(answer, range)) {
    body.destroy();
    throw new BucketError('unsupported', url, 'the server, or a proxy before it, did not send the requested range');
  }
  const bytesMax = range?.bytes ?? contentBytesMax;
  const chunks: Buffer[] = [];
  let bytes = 0;
  // Node.js throws if the connection ends before the body does.
  for await (const chunk of body as AsyncIterable<Buffer>) {
    onBytes?.();
    bytes += chunk.length;
    if (bytes > bytesMax) throw damagedError(url, `expected at most ${bytesMax} bytes, found more`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, bytes);
}

function hasRange({ ContentRange, ContentLength = 0 }: GetObjectCommandOutput, { at, bytes }: ByteRange): boolean {
  // Without that header, the answer is the whole object.
  return ContentRange === undefined ? at === 0 && ContentLength <= bytes : ContentRange.startsWith(`bytes ${at}-`);
}

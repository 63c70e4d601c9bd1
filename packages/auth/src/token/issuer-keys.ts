import { type Clock, decodeText, type Files } from '@commitlog/runtime';
import { type CryptoKey, createLocalJWKSet, errors, type JWSHeaderParameters } from 'jose';
import { AuthError, wordsOf } from '../errors.js';
import { certificatesOf } from '../pem.js';
import { readSmallFile, textOf } from '../small-file.js';
import { download } from './download.js';

export interface IssuerKeysSettings {
  /** URL or path of the issuer's JSON Web Key Set. Redirects are not followed. */
  readonly jwks: string;
  /** Path of the CA certificates for the URL (PEM). Default: those that Node.js trusts. */
  readonly ca?: string | undefined;
}

interface IssuerKeysComponents {
  readonly clock: Clock;
  readonly files: Files | undefined;
}

type KeySet = (header: JWSHeaderParameters) => Promise<CryptoKey>;

/** Age at which the keys are loaded again: for any token, and for one with an unknown key. */
const agesMs = {
  url: { any: 600_000, unknown: 30_000 },
  file: { any: 2000, unknown: 2000 },
};
/** The pause after a failure doubles with each further one. */
const pauseMs = { min: 1000, max: 30_000 };
const bytesMax = 1024 * 1024;
const expectedKeys = 'expected a JSON Web Key Set, {"keys":[…]}';

/** The public keys of an external issuer. They are loaded when a token needs them. */
export class IssuerKeys {
  readonly #settings: IssuerKeysSettings;
  readonly #with: IssuerKeysComponents;
  readonly #source: 'url' | 'file';
  #loaded: { readonly keys: KeySet; readonly atMs: number } | undefined;
  /** Shared by all tokens that wait. */
  #loading: Promise<KeySet> | undefined;
  #failure: { readonly error: AuthError; readonly atMs: number; readonly pauseMs: number } | undefined;

  constructor(settings: IssuerKeysSettings, components: IssuerKeysComponents) {
    this.#settings = settings;
    this.#with = components;
    this.#source = /^\s*https?:/i.test(settings.jwks) ? 'url' : 'file';
  }

  /** @throws AuthError if the file of keys or of CA certificates cannot be used */
  async checkFiles(): Promise<void> {
    await (this.#source === 'file' ? this.#readKeys() : this.#readCa());
  }

  /** @throws AuthError `issuer` if the keys cannot be loaded; errors of jose if none matches */
  async keyFor(header: JWSHeaderParameters): Promise<CryptoKey> {
    const { any, unknown } = agesMs[this.#source];
    const keys = await this.#youngerThan(any);
    try {
      return await keys(header);
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey)) throw error;
      const newerKeys = await this.#youngerThan(unknown);
      return await newerKeys(header);
    }
  }

  async #youngerThan(ageMs: number): Promise<KeySet> {
    const nowMs = this.#with.clock.monotonicMs();
    if (this.#loaded !== undefined && nowMs - this.#loaded.atMs < ageMs) return this.#loaded.keys;
    if (this.#failure !== undefined && nowMs - this.#failure.atMs < this.#failure.pauseMs) throw this.#failure.error;
    this.#loading ??= this.#load();
    return await this.#loading;
  }

  async #load(): Promise<KeySet> {
    const { clock } = this.#with;
    try {
      const keys = await (this.#source === 'file' ? this.#readKeys() : this.#fetchKeys());
      this.#loaded = { keys, atMs: clock.monotonicMs() };
      this.#failure = undefined;
      return keys;
    } catch (cause) {
      // Any client can read this message, so only the cause names a path.
      const problem = cause instanceof AuthError ? 'a file on the server is missing or invalid' : wordsOf(cause);
      const error = new AuthError('issuer', `cannot fetch the keys of the token's issuer: ${problem}`, { cause });
      const nextMs = this.#failure === undefined ? pauseMs.min : Math.min(2 * this.#failure.pauseMs, pauseMs.max);
      this.#failure = { error, atMs: clock.monotonicMs(), pauseMs: nextMs };
      throw error;
    } finally {
      this.#loading = undefined;
    }
  }

  async #fetchKeys(): Promise<KeySet> {
    const wanted = { url: new URL(this.#settings.jwks), ca: await this.#readCa(), bytesMax };
    const keys = keySetOf(await download(wanted, this.#with.clock));
    if (keys === undefined) throw new Error(`${expectedKeys}: use the URL that the issuer calls jwks_uri`);
    return keys;
  }

  async #readKeys(): Promise<KeySet> {
    const { jwks: path } = this.#settings;
    const keys = keySetOf(await this.#read(path));
    if (keys === undefined) throw new AuthError('token-keys', `${path}: ${expectedKeys}`, { path });
    return keys;
  }

  async #readCa(): Promise<string | undefined> {
    const { ca: path } = this.#settings;
    if (path === undefined) return undefined;
    const certificates = certificatesOf(textOf(await this.#read(path), path, 'certificates'), path);
    return certificates.map((certificate) => certificate.toString()).join('');
  }

  async #read(path: string): Promise<Uint8Array> {
    const { files } = this.#with;
    if (files === undefined) throw new AuthError('file', `cannot read ${path}: pass the component "files"`, { path });
    return await readSmallFile(files, { path, bytesMax });
  }
}

function keySetOf(content: Uint8Array): KeySet | undefined {
  try {
    return createLocalJWKSet(JSON.parse(decodeText(content)));
  } catch {
    return undefined;
  }
}

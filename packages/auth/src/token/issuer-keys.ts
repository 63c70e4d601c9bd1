import { type Clock, decodeText, type Files, type Timer } from '@commitlog/runtime';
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

/** The keys of an external issuer cannot be loaded. */
export interface IssuerOutage {
  /** For operators: it may name a path. */
  readonly problem: string;
  /** How long the last keys still verify tokens. 0 if they are too old, or none were loaded. */
  readonly keysLeftMs: number;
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
/**
 * Age up to which the last keys serve while no newer ones can be loaded. It has a limit, because
 * the issuer may have withdrawn a key meanwhile.
 */
const lastKeysMs = 6 * 3_600_000;
/** The pause after a failure doubles with each further one. */
const pauseMs = { min: 1000, max: 30_000 };
const bytesMax = 1024 * 1024;
const expectedKeys = 'expected a JSON Web Key Set, {"keys":[…]}';

/**
 * The public keys of an external issuer. They are loaded when a token needs them, and after a
 * failure again and again until that succeeds.
 */
export class IssuerKeys {
  readonly #settings: IssuerKeysSettings;
  readonly #with: IssuerKeysComponents;
  readonly #source: 'url' | 'file';
  #loaded: { readonly keys: KeySet; readonly atMs: number } | undefined;
  /** Shared by all tokens that wait. */
  #loading: Promise<void> | undefined;
  #failure: { readonly error: AuthError; readonly pauseMs: number } | undefined;
  #retry: Timer | undefined;
  #isStopped = false;

  constructor(settings: IssuerKeysSettings, components: IssuerKeysComponents) {
    this.#settings = settings;
    this.#with = components;
    this.#source = /^\s*https?:/i.test(settings.jwks) ? 'url' : 'file';
  }

  /** @throws AuthError if the file of keys or of CA certificates cannot be used */
  async checkFiles(): Promise<void> {
    await (this.#source === 'file' ? this.#readKeys() : this.#readCa());
  }

  /** `undefined` unless the last attempt to load the keys has failed. */
  get outage(): IssuerOutage | undefined {
    if (this.#failure === undefined) return undefined;
    const { cause } = this.#failure.error;
    return { problem: wordsOf(cause), keysLeftMs: Math.max(0, lastKeysMs - this.#ageMs) };
  }

  /** Ends the retries of an outage. */
  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
  }

  /** @throws AuthError `issuer` if the keys cannot be loaded; errors of jose if none matches */
  async keyFor(header: JWSHeaderParameters): Promise<CryptoKey> {
    const { any, unknown } = agesMs[this.#source];
    // Tokens do not wait for the retries of an outage, which may each take seconds to fail.
    if (this.#ageMs >= (this.#failure === undefined ? any : lastKeysMs)) await this.#refresh();
    if (this.#failure !== undefined && this.#ageMs >= lastKeysMs) throw this.#failure.error;
    try {
      return await this.#loaded!.keys(header);
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey) || this.#ageMs < unknown) throw error;
      await this.#refresh();
      if (this.#failure !== undefined) throw this.#failure.error;
      return await this.#loaded!.keys(header);
    }
  }

  get #ageMs(): number {
    return this.#with.clock.monotonicMs() - (this.#loaded?.atMs ?? Number.NEGATIVE_INFINITY);
  }

  /** Loads the keys. During an outage, it only waits for a retry that is in flight. */
  async #refresh(): Promise<void> {
    if (this.#failure === undefined) this.#loading ??= this.#load();
    await this.#loading;
  }

  async #load(): Promise<void> {
    const { clock } = this.#with;
    try {
      const keys = await (this.#source === 'file' ? this.#readKeys() : this.#fetchKeys());
      this.#loaded = { keys, atMs: clock.monotonicMs() };
      this.#failure = undefined;
    } catch (cause) {
      // Any client can read this message, so only the cause names a path.
      const problem = cause instanceof AuthError ? 'a file on the server is missing or invalid' : wordsOf(cause);
      const error = new AuthError('issuer', `cannot fetch the keys of the token's issuer: ${problem}`, { cause });
      const nextMs = this.#failure === undefined ? pauseMs.min : Math.min(2 * this.#failure.pauseMs, pauseMs.max);
      this.#failure = { error, pauseMs: nextMs };
      if (this.#isStopped) return;
      this.#retry = clock.after(nextMs, () => {
        this.#loading = this.#load();
      });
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

import { Buffer } from 'node:buffer';
import { createHmac, timingSafeEqual } from 'node:crypto';
import { type Address, bufferOf, type Clock, type Random } from '@commitlog/runtime';
import { addressText, packetBytesMax } from '../core/index.js';
import { decrypt, encrypt, nonceMax, tagBytes } from './aead.js';
import { type Envelope, type EnvelopeCounters, forms, type Opened, zeroEnvelopeCounters } from './envelope.js';
import { deriveKey } from './key-derivation.js';
import type { Keyring } from './keyring.js';
import { RateLimit } from './rate-limit.js';
import { ReplayWindow } from './replay-window.js';

/*
 * The header, unencrypted but authenticated:
 *
 *   0  u8     form: 2 encrypted, 3 challenge
 *   1  u32    the key's id
 *   5  16 B   the sender's random salt, new for each start
 *  21  u48    the packet's number; each sender counts from 0
 *  27  8 B    the token that the receiver gave the sender, zeros before that;
 *             in a challenge, the new token
 *  35         ciphertext, and the tag of 16 B
 */
const saltAt = 5;
const saltBytes = 16;
const numberAt = saltAt + saltBytes;
const tokenAt = numberAt + 6;
const tokenBytes = 8;
const headerBytes = tokenAt + tokenBytes;
/** A challenge contains only the number of the packet that it refers to. */
const challengeBytes = headerBytes + 6 + tagBytes;

/** A sender that proved that it is alive: it knows a token that only it was given. */
interface Sender {
  readonly token: Uint8Array;
  readonly window: ReplayWindow;
  /** By the id of the key from which they are derived. */
  readonly keys: Map<number, Uint8Array>;
}

/** A member to which this one sends. */
interface Receiver {
  /** The token that it gave this member; zeros before. */
  token: Uint8Array;
  /** The packets sent last. The receiver may ask for them again, with a token. */
  sent: readonly { readonly number: number; readonly payload: Uint8Array }[];
}

const sentKept = 2;
/**
 * Enough for a large cluster that starts all at once, and 29 kB per second. A sender without a
 * challenge gets one for its next packet.
 */
const challengesPerSecondMax = 512;
const noToken = new Uint8Array(tokenBytes);

export interface SealedEnvelopeInit {
  readonly cluster: string;
  /** Maximum number of remembered senders, and of remembered receivers. */
  readonly peersMax: number;
}

/**
 * AES-256-GCM with a key that is derived for each start of the process. A packet is accepted once,
 * and only if its sender knows the token that this process gave it. So a packet that was recorded
 * earlier, also before this process started, is refused. An encrypted packet without the token is
 * answered with a challenge that contains it and is no longer than the packet. Unencrypted packets
 * are not answered.
 */
export class SealedEnvelope implements Envelope {
  readonly counters: EnvelopeCounters = zeroEnvelopeCounters();
  readonly #info: string;
  readonly #peersMax: number;
  readonly #keyring: Keyring;
  readonly #random: Random;
  readonly #challenges: RateLimit;
  readonly #salt: Uint8Array;
  readonly #ownKeys: Map<number, Uint8Array> = new Map();
  readonly #senders: Map<string, Sender> = new Map();
  readonly #receivers: Map<string, Receiver> = new Map();
  #tokenSecret: Uint8Array;
  #sent = 0;

  constructor(
    init: SealedEnvelopeInit,
    components: {
      readonly keyring: Keyring;
      readonly random: Random;
      readonly clock: Pick<Clock, 'monotonicMs'>;
    },
  ) {
    this.#info = `commitlog membership packet 1 ${init.cluster}`;
    this.#peersMax = init.peersMax;
    this.#keyring = components.keyring;
    this.#random = components.random;
    this.#challenges = new RateLimit(challengesPerSecondMax, components.clock);
    this.#salt = this.#random.bytes(saltBytes);
    this.#tokenSecret = this.#random.bytes(32);
  }

  seal(to: Address, payload: Uint8Array): Uint8Array {
    const receiver = this.#receiver(addressText(to));
    const number = this.#nextNumber();
    receiver.sent = [...receiver.sent.slice(1 - sentKept), { number, payload }];
    return this.#encrypt(forms.encrypted, number, receiver.token, payload);
  }

  open(_from: Address, packet: Uint8Array): Opened {
    const form = packet[0];
    const canBeOurs = packet.length >= headerBytes + tagBytes && packet.length <= packetBytesMax;
    if (!canBeOurs || (form !== forms.encrypted && form !== forms.challenge)) {
      this.counters.foreign += 1;
      return { kind: 'refused' };
    }
    const bytes = bufferOf(packet);
    if (bytes.subarray(saltAt, numberAt).equals(this.#salt)) {
      // This process's own packet, sent back to it.
      this.counters.replayed += 1;
      return { kind: 'refused' };
    }
    const salt = bytes.toString('latin1', saltAt, numberAt);
    const sender = this.#senders.get(salt);
    const key = this.#keyOf(bytes, sender);
    const number = bytes.readUIntBE(numberAt, 6);
    const clear = this.#clear(bytes);
    const payload = key === undefined ? undefined : decrypt(key, number, clear, bytes.subarray(headerBytes));
    if (payload === undefined) {
      this.counters.unauthenticated += 1;
      return { kind: 'refused' };
    }
    return form === forms.challenge
      ? this.#challenged(bytes, payload)
      : this.#arrived(bytes, { salt, sender, key: key!, number, payload });
  }

  #arrived(
    bytes: Buffer,
    it: { salt: string; sender: Sender | undefined; key: Uint8Array; number: number; payload: Uint8Array },
  ): Opened {
    const expected = it.sender?.token ?? this.#tokenFor(bytes.subarray(saltAt, numberAt));
    if (!timingSafeEqual(expected, bytes.subarray(tokenAt, headerBytes))) {
      // A known sender gets one challenge per packet number, so a recorded packet gets none.
      if (it.sender?.window.accept(it.number) === false) {
        this.counters.replayed += 1;
        return { kind: 'refused' };
      }
      this.counters.unproven += 1;
      return this.#challenge(bytes, it.number, expected);
    }
    const sender = it.sender ?? this.#remember(it.salt, expected);
    if (sender === undefined) {
      this.counters.unproven += 1;
      return this.#challenge(bytes, it.number, this.#tokenFor(bytes.subarray(saltAt, numberAt)));
    }
    sender.keys.set(bytes.readUInt32BE(1), it.key);
    if (sender.window.accept(it.number)) return { kind: 'payload', payload: it.payload };
    this.counters.replayed += 1;
    return { kind: 'refused' };
  }

  /**
   * Asks the sender to send the packet again with this token. Nothing is stored about a sender
   * before it has proved itself, so recorded packets take no memory. A rate limit bounds the number
   * of challenges.
   */
  #challenge(about: Buffer, number: number, token: Uint8Array): Opened {
    if (about.length < challengeBytes || !this.#challenges.take()) {
      this.counters.unasked += 1;
      return { kind: 'refused' };
    }
    const echo = Buffer.alloc(6);
    echo.writeUIntBE(number, 0, 6);
    const asker = about.subarray(saltAt, numberAt);
    return { kind: 'reply', packet: this.#encrypt(forms.challenge, this.#nextNumber(), token, echo, asker) };
  }

  /**
   * Sends a packet again if it is one of the last ones. Each is sent again only once, so recorded
   * challenges have no effect. The challenge may come from another address than the packet went to:
   * a member that listens on several addresses answers from the one that its routes choose.
   */
  #challenged(bytes: Buffer, echo: Uint8Array): Opened {
    const number = echo.length === 6 ? Buffer.from(echo).readUIntBE(0, 6) : -1;
    const receiver = [...this.#receivers.values()].find(({ sent }) => sent.some((each) => each.number === number));
    const asked = receiver?.sent.find((each) => each.number === number);
    if (receiver === undefined || asked === undefined) {
      this.counters.replayed += 1;
      return { kind: 'refused' };
    }
    receiver.token = Uint8Array.from(bytes.subarray(tokenAt, headerBytes));
    receiver.sent = receiver.sent.filter((each) => each !== asked);
    return {
      kind: 'reply',
      packet: this.#encrypt(forms.encrypted, this.#nextNumber(), receiver.token, asked.payload),
    };
  }

  #encrypt(form: number, number: number, token: Uint8Array, payload: Uint8Array, asker?: Uint8Array): Uint8Array {
    const { primary } = this.#keyring;
    const header = Buffer.allocUnsafe(headerBytes);
    header.writeUInt8(form, 0);
    header.writeUInt32BE(primary.id, 1);
    header.set(this.#salt, saltAt);
    header.writeUIntBE(number, numberAt, 6);
    header.set(token, tokenAt);
    let key = this.#ownKeys.get(primary.id);
    if (key === undefined) {
      key = deriveKey(primary.secret, this.#salt, this.#info);
      this.#ownKeys.set(primary.id, key);
    }
    const clear = asker === undefined ? header : Buffer.concat([header, asker]);
    return Buffer.concat([header, encrypt(key, number, clear, payload)]);
  }

  /** The authenticated clear text. In a challenge it includes the receiver. */
  #clear(bytes: Buffer): Uint8Array {
    const header = bytes.subarray(0, headerBytes);
    return header[0] === forms.challenge ? Buffer.concat([header, this.#salt]) : header;
  }

  #keyOf(bytes: Buffer, sender: Sender | undefined): Uint8Array | undefined {
    // Ask the keyring first: a removed key must not open packets, even if its derived keys are
    // cached.
    const key = this.#keyring.find(bytes.readUInt32BE(1));
    if (key === undefined) return undefined;
    return sender?.keys.get(key.id) ?? deriveKey(key.secret, bytes.subarray(saltAt, numberAt), this.#info);
  }

  #tokenFor(salt: Uint8Array): Uint8Array {
    return createHmac('sha256', this.#tokenSecret).update(salt).digest().subarray(0, tokenBytes);
  }

  /**
   * At the limit all senders are forgotten and all tokens change, so nothing of a forgotten sender
   * can be replayed. Each sender gets a new token with its next packet.
   */
  #remember(salt: string, token: Uint8Array): Sender | undefined {
    if (this.#senders.size >= this.#peersMax) {
      this.#senders.clear();
      this.#tokenSecret = this.#random.bytes(32);
      return undefined;
    }
    const sender: Sender = { token: Uint8Array.from(token), window: new ReplayWindow(), keys: new Map() };
    this.#senders.set(salt, sender);
    return sender;
  }

  #receiver(address: string): Receiver {
    const known = this.#receivers.get(address);
    if (known !== undefined) return known;
    if (this.#receivers.size >= this.#peersMax) this.#receivers.clear();
    const receiver: Receiver = { token: noToken, sent: [] };
    this.#receivers.set(address, receiver);
    return receiver;
  }

  #nextNumber(): number {
    if (this.#sent > nonceMax) throw new RangeError('this process has sent 2^48 packets: restart it for a new key');
    this.#sent += 1;
    return this.#sent - 1;
  }
}

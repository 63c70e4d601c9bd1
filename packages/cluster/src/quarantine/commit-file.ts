import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import type { CommitHint, CommitHints, MemberId } from '@commitlog/raft';
import { type Clock, type Files, hasErrorCode, type OpenFile, type Timer } from '@commitlog/runtime';

/*
 * The file has a slot of 32 bytes for each replica, little-endian: u32 CRC-32 of the rest, 12 bytes
 * of the SHA-256 of group and member, f64 index, f64 term. The term is negated while in doubt.
 */
const slotBytes = 32;
/** More than a node has replicas. Beyond it, a new replica takes the oldest slot. */
const slotsMax = 65_536;
/** The changed slots of one page share a write. */
const pageBytes = 4096;
/** A busy node writes its changed slots once in this time. */
const writeEveryMs = 10;
const syncAfterMs = 5000;

interface Slot {
  readonly key: string;
  readonly position: number;
  hint: CommitHint | undefined;
  isInDoubt?: boolean;
  owner?: { readonly group: string; readonly member: MemberId };
}

/**
 * The file `COMMITS`: how far each replica of this node is committed. No append waits for it. A
 * hint survives the end of the process after 10 ms, and a power cut after 5 s. Errors of the disk
 * only lose hints, and the logs report them.
 */
export class CommitFile implements CommitHints {
  readonly #clock: Clock;
  /** By key, most recently opened last. */
  readonly #slots = new Map<string, Slot>();
  /** The last one used for each group, which saves the hash. */
  readonly #owned = new Map<string, Slot>();
  readonly #free: number[] = [];
  readonly #unwritten = new Set<Slot>();
  /** The content of the file, which a write repeats between changed slots. */
  #image = Buffer.alloc(0);
  #writtenAtMs = Number.NEGATIVE_INFINITY;
  #file: OpenFile | undefined;
  #writeTimer: Timer | undefined;
  #syncTimer: Timer | undefined;
  /** Resolves to false once a sync has failed: another one would prove nothing. */
  #syncing: Promise<boolean> = Promise.resolve(true);

  private constructor(clock: Clock) {
    this.#clock = clock;
  }

  static async open(
    dir: string,
    { files, clock }: { readonly files: Files; readonly clock: Clock },
  ): Promise<CommitFile> {
    const commits = new CommitFile(clock);
    await commits.#load(dir, files).catch(() => commits.close());
    return commits;
  }

  get(group: string, member: MemberId): CommitHint | undefined {
    return this.#slotOf(group, member).hint;
  }

  set(group: string, member: MemberId, hint: CommitHint): void {
    const slot = this.#slotOf(group, member);
    if (this.#file === undefined || (hint.term === slot.hint?.term && hint.index <= slot.hint.index)) return;
    slot.hint = hint;
    slot.isInDoubt = false;
    this.#unwritten.add(slot);
    if (this.#writeTimer !== undefined) return;
    if (this.#clock.monotonicMs() - this.#writtenAtMs >= writeEveryMs) this.#writeAll();
    else this.#writeTimer = this.#clock.after(writeEveryMs, () => this.#writeAll());
  }

  isInDoubt(group: string, member: MemberId): boolean {
    return this.#slotOf(group, member).isInDoubt === true;
  }

  /** Puts each replica in doubt until its next commit, which shows that a leader has its log. */
  async doubtAll(): Promise<void> {
    if (this.#file === undefined) return;
    for (const slot of this.#slots.values()) {
      if (slot.hint === undefined) continue;
      slot.isInDoubt = true;
      this.#unwritten.add(slot);
    }
    this.#writeAll();
    this.#sync();
    await this.#syncing;
  }

  async close(): Promise<void> {
    this.#writeAll();
    if (this.#syncTimer !== undefined) this.#sync();
    const file = this.#file;
    this.#file = undefined;
    await this.#syncing;
    await file?.close();
  }

  async #load(dir: string, files: Files): Promise<void> {
    try {
      this.#file = await files.open(`${dir}/COMMITS`, 'write');
    } catch (error) {
      if (!hasErrorCode(error, 'ENOENT')) throw error;
      this.#file = await files.open(`${dir}/COMMITS`, 'create');
      await files.syncDirectory(dir);
    }
    const all = Buffer.alloc(Math.min(await this.#file.size(), slotsMax * slotBytes));
    await this.#file.read(all, 0);
    this.#image = all;
    for (let position = 0; position + slotBytes <= all.length; position += slotBytes) {
      const bytes = all.subarray(position, position + slotBytes);
      const key = bytes.toString('hex', 4, 16);
      const term = bytes.readDoubleLE(24);
      const hint = { index: bytes.readDoubleLE(16), term: Math.abs(term) };
      if (bytes.readUInt32LE(0) !== crc32(bytes.subarray(4)) || this.#slots.has(key)) this.#free.push(position);
      else this.#slots.set(key, { key, position, hint, isInDoubt: term < 0 });
    }
  }

  #slotOf(group: string, member: MemberId): Slot {
    let slot = this.#owned.get(group);
    if (slot?.owner?.member === member) return slot;
    const key = createHash('sha256').update(`${group} ${member}`).digest().toString('hex', 0, 12);
    slot = this.#slots.get(key);
    slot ??= { key, position: this.#freePosition(), hint: undefined };
    slot.owner = { group, member };
    this.#slots.delete(key);
    this.#slots.set(key, slot);
    this.#owned.set(group, slot);
    return slot;
  }

  #freePosition(): number {
    if (this.#slots.size < slotsMax) return this.#free.pop() ?? this.#slots.size * slotBytes;
    const oldest = this.#slots.values().next().value!;
    this.#slots.delete(oldest.key);
    this.#owned.delete(oldest.owner?.group ?? '');
    this.#unwritten.delete(oldest);
    return oldest.position;
  }

  #writeAll(): void {
    this.#writeTimer?.cancel();
    this.#writeTimer = undefined;
    this.#writtenAtMs = this.#clock.monotonicMs();
    const ranges = new Map<number, { readonly first: number; readonly last: number }>();
    for (const slot of this.#unwritten) {
      this.#encode(slot);
      const { position } = slot;
      const page = Math.floor(position / pageBytes);
      const { first = position, last = position } = ranges.get(page) ?? {};
      ranges.set(page, { first: Math.min(first, position), last: Math.max(last, position) });
    }
    this.#unwritten.clear();
    for (const { first, last } of ranges.values()) this.#write(first, last + slotBytes);
  }

  #encode({ key, position, hint, isInDoubt }: Slot): void {
    const end = position + slotBytes;
    if (end > this.#image.length) this.#image = Buffer.concat([this.#image], 2 * end);
    const image = this.#image;
    image.write(key, position + 4, 'hex');
    image.writeDoubleLE(hint!.index, position + 16);
    image.writeDoubleLE(isInDoubt ? -hint!.term : hint!.term, position + 24);
    image.writeUInt32LE(crc32(image.subarray(position + 4, end)), position);
  }

  #write(start: number, end: number): void {
    try {
      this.#file!.write([this.#image.subarray(start, end)], start);
      this.#syncTimer ??= this.#clock.after(syncAfterMs, () => this.#sync());
    } catch {
      // The next commit tries again.
    }
  }

  #sync(): void {
    const file = this.#file!;
    this.#syncTimer?.cancel();
    this.#syncTimer = undefined;
    this.#syncing = this.#syncing.then((isSound) => isSound && file.sync().then(() => true)).catch(() => false);
  }
}

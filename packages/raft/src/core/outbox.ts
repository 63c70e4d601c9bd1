import type { Effect, HardState, PersistEffect } from './effect.js';
import type { Entry, Index } from './entry.js';
import type { MemberId } from './member.js';
import type { DurableMessage, Message, Unaddressed, VolatileMessage } from './message.js';
import type { SnapshotMeta } from './snapshot-meta.js';
import type { Trace } from './trace.js';

const nothing: readonly never[] = [];

/** A `persist` effect, while it is being put together. It has no number yet. */
type Write = { -readonly [Field in keyof PersistEffect]: PersistEffect[Field] };

/** Collects the effects of one step, so that they need at most one write. */
export class Outbox {
  entries: Entry[] = [];
  repairs: Entry[] = [];
  truncateFrom: Index | undefined;
  install: SnapshotMeta | undefined;
  /** Whether term or vote changed. */
  isHardStateDirty = false;
  isVoteForSelf = false;
  readonly #self: MemberId;
  #effects: Effect[] = [];
  #thenSend: DurableMessage[] = [];
  #lastMessage = 0;

  constructor(self: MemberId) {
    this.#self = self;
  }

  add(effect: Effect): void {
    this.#effects.push(effect);
  }

  addFirst(effect: Effect): void {
    this.#effects.unshift(effect);
  }

  send(unaddressed: Unaddressed<VolatileMessage>, to: MemberId, trace: Trace | undefined): void {
    this.#effects.push({ kind: 'send', message: this.#address(unaddressed, to, trace) as VolatileMessage });
  }

  sendDurable(unaddressed: Unaddressed<DurableMessage>, to: MemberId, trace: Trace | undefined): void {
    this.#thenSend.push(this.#address(unaddressed, to, trace) as DurableMessage);
  }

  /**
   * Returns the write of this step, or null if there is nothing to write and no message waits for a
   * write.
   */
  takeWrite(hardState: HardState): Write | null {
    const isNeeded =
      this.isHardStateDirty ||
      this.entries.length > 0 ||
      this.repairs.length > 0 ||
      this.#thenSend.length > 0 ||
      this.truncateFrom !== undefined ||
      this.install !== undefined;
    if (!isNeeded) return null;
    const write: Write = {
      kind: 'persist',
      write: 0,
      entries: this.entries,
      repairs: this.repairs,
      thenSend: this.#thenSend,
    };
    if (this.isHardStateDirty) write.hardState = hardState;
    if (this.install !== undefined) write.install = this.install;
    if (this.truncateFrom !== undefined) write.truncateFrom = this.truncateFrom;
    this.entries = [];
    this.repairs = [];
    this.#thenSend = [];
    this.truncateFrom = undefined;
    this.install = undefined;
    this.isHardStateDirty = false;
    return write;
  }

  take(): Effect[] {
    this.isVoteForSelf = false;
    if (this.#effects.length === 0) return nothing as unknown as Effect[];
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  #address(unaddressed: Unaddressed<Message>, to: MemberId, trace: Trace | undefined): Message {
    this.#lastMessage += 1;
    // The object was just created by its sender, so it can be completed in place without a copy.
    const message = unaddressed as { -readonly [Field in keyof Message]: Message[Field] };
    message.id = this.#lastMessage;
    message.from = this.#self;
    message.to = to;
    trace?.('send', message.kind, { message: message.id, to, messageTerm: message.term });
    return message as Message;
  }
}

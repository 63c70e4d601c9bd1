import { Buffer } from 'node:buffer';
import { ApiError, groupsV1, type ServiceClient } from '@commitlog/api/client';
import { type Clock, type Timer, unpooledCopy } from '@commitlog/runtime';

type Stream = ReturnType<ServiceClient<typeof groupsV1.GroupsDefinition>['syncStream']>;
type Answer = IteratorResult<groupsV1.SyncStreamResponse, void>;

/**
 * Repeats a call for the members of this process over one stream to the coordinator. After the
 * first message, each side sends only what has changed.
 */
export class SyncStream {
  readonly #stream: Stream;
  readonly #responses: AsyncIterator<groupsV1.SyncStreamResponse, void>;
  readonly #onNotice: () => void;
  #next: Promise<Answer>;
  #isOver = false;
  #isBusy = false;
  /** The members as sent before, without cursors. */
  #sent: Buffer = Buffer.alloc(0);
  #states: groupsV1.MemberState[] = [];

  /** @param onNotice called when the coordinator asks for the next call */
  constructor(stream: Stream, onNotice: () => void) {
    this.#stream = stream;
    this.#onNotice = onNotice;
    this.#responses = stream[Symbol.asyncIterator]();
    this.#next = this.#receive();
  }

  /** The stream has ended. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** A call has no answer yet. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** @throws ApiError when the stream ends */
  async sync({ members }: groupsV1.SyncRequest): Promise<groupsV1.SyncResponse> {
    this.#isBusy = true;
    const request = groupsV1.SyncRequest.encode({ members: members.map(withoutCursors) }).finish();
    const isKnown = this.#sent.equals(request);
    if (!isKnown) this.#sent = unpooledCopy(request);
    const changes = isKnown ? { members: [], cursors: movedIn(members) } : { members, cursors: [] };
    // If this fails, there is no response either.
    void this.#stream.write({ ...changes, takesNotices: true });
    const { done, value } = await this.#next;
    if (done === true) throw new ApiError('UNAVAILABLE', 'the server ended the stream');
    this.#next = this.#receive();
    this.#isBusy = false;
    if (value.members.length > 0) this.#states = value.members;
    const { syncEveryMs } = value;
    return { members: this.#states.map((state) => ({ ...state, syncEveryMs })) };
  }

  close(): void {
    this.#isOver = true;
    this.#stream.cancel();
  }

  /** Listens also between calls, for notices and for the end of the stream. */
  #receive(): Promise<Answer> {
    const next = this.#nextAnswer();
    const ended = (): void => {
      this.#isOver = true;
    };
    next.then(({ done }) => (done === true ? ended() : undefined), ended);
    return next;
  }

  async #nextAnswer(): Promise<Answer> {
    for (;;) {
      const next = await this.#responses.next();
      if (next.done === true || next.value.isNotice !== true) return next;
      this.#onNotice();
    }
  }
}

/** Number of parts in which a timeout is counted. */
const timeoutParts = 4;

/**
 * A timeout of which a blocked process uses up only a part. After a block, timers run before the
 * process reads an answer that has long arrived.
 */
export function afterUnblocked(clock: Clock, timeoutMs: number, callback: () => void): Timer {
  let timer: Timer;
  const wait = (parts: number): void => {
    timer = clock.after(timeoutMs / timeoutParts, parts === 1 ? callback : () => wait(parts - 1));
  };
  wait(timeoutParts);
  return { cancel: () => timer.cancel() };
}

function withoutCursors(member: groupsV1.GroupMember): groupsV1.GroupMember {
  return { ...member, held: member.held.map((log) => ({ ...log, cursor: undefined })) };
}

function movedIn(members: readonly groupsV1.GroupMember[]): groupsV1.MovedCursor[] {
  const all = members.flatMap(({ held }) => held);
  return all.flatMap(({ cursor }, held) => (cursor === undefined ? [] : [{ held, cursor }]));
}

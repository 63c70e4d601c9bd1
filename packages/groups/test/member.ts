import { groupsV1 } from '@commitlog/api';

/** What a member needs from a cluster. */
export interface TestServer {
  readonly ask: (member: groupsV1.GroupMember) => Promise<groupsV1.MemberState>;
  readonly pause: (ms: number) => Promise<unknown>;
}

/** A member of a group that gives up and releases logs as the protocol says. */
export class TestMember {
  readonly id: string;
  readonly #server: TestServer;
  readonly #wish: Partial<groupsV1.GroupMember>;
  /** The logs that it has, by name, with the next offset to process. */
  readonly held: Map<string, { id: string; epoch: number; cursor: number }> = new Map();
  #released: groupsV1.HeldLog[] = [];

  constructor(id: string, server: TestServer, wish: Partial<groupsV1.GroupMember> = {}) {
    this.id = id.padEnd(16, '-');
    this.#server = server;
    this.#wish = wish;
  }

  get logs(): readonly string[] {
    return [...this.held.keys()].sort();
  }

  /** Says that it has processed a log up to here. */
  process(log: string, cursor: number): void {
    this.held.get(log)!.cursor = cursor;
  }

  /** Sends requests until it has released what it must, and for 300 ms while it waits for logs. */
  async sync({ ask, pause } = this.#server): Promise<groupsV1.MemberState> {
    for (let waits = 0; ;) {
      const held = [...this.held.values()].map(({ id, epoch, cursor }) => heldLog(id, epoch, cursor));
      const state = await ask({ ...this.request, held: [...held, ...this.#released] });
      this.#released = [];
      if (state.error !== undefined) return state;
      for (const [name, { id, epoch, cursor }] of this.held) {
        if (state.logs.some((log) => log.logId === id && log.epoch === epoch)) continue;
        this.held.delete(name);
        this.#released.push({ ...heldLog(id, epoch, cursor), isReleased: true });
      }
      for (const { log, logId, epoch, cursor } of state.logs) {
        if (this.#released.some((released) => released.logId === logId) || this.held.has(log)) continue;
        this.held.set(log, { id: logId, epoch, cursor: Number(cursor) });
      }
      if (this.#released.length > 0) continue;
      if (state.syncEveryMs > 100 || waits === 3) return state;
      waits += 1;
      await pause(state.syncEveryMs);
    }
  }

  async leave(): Promise<void> {
    const held = [...this.held.values()].map(({ id, epoch, cursor }) => ({
      ...heldLog(id, epoch, cursor),
      isReleased: true,
    }));
    this.held.clear();
    await this.#server.ask({ ...this.request, held, isLeaving: true });
  }

  /** Its request without logs. */
  get request(): groupsV1.GroupMember {
    return groupsV1.GroupMember.fromPartial({ group: 'billing', memberId: this.id, logs: ['orders/*'], ...this.#wish });
  }
}

function heldLog(logId: string, epoch: number, cursor: number): groupsV1.HeldLog {
  return groupsV1.HeldLog.fromPartial({ logId, epoch, cursor: BigInt(cursor) });
}

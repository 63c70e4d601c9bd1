import type { groupsV1, Principal, Security } from '@commitlog/api';
import { TestSystem } from '@commitlog/catalog/test/logs/test-system.js';
import type { SystemStore } from '@commitlog/cluster';
import { GroupCoordinator } from '../src/coordinator.js';
import type { LogPositions } from '../src/logs/log-positions.js';
import { TestMember, type TestServer } from './member.js';

export const logger = { debug() {}, info() {}, warn() {}, error() {} };
const principal: Principal = { kind: 'client', subject: 'worker' };

/** Logs and a coordinator of groups in virtual time. */
export class TestGroups {
  readonly system: TestSystem;
  /** The offsets of each log. */
  readonly logs: Map<string, { start: number; end: number; stableEnd?: number }> = new Map();
  readonly positions: LogPositions = {
    find: async (log, from) => {
      const { start, end, stableEnd } = this.logs.get(log)!;
      if (from === 'start') return { offset: start, endOffset: end };
      if (from === 'end') return { offset: end, endOffset: end, stableEndOffset: stableEnd };
      const offset = 'offset' in from ? from.offset : from.time;
      return { offset: Math.min(Math.max(offset, start), end), endOffset: end };
    },
    appendTimeAt: async () => this.system.clock.wallMs() - 5000,
  };
  coordinator: GroupCoordinator;
  #members = 0;

  private constructor(system: TestSystem, security: Security) {
    this.system = system;
    this.coordinator = this.newCoordinator('a', system.store, security);
  }

  static async open(logs: readonly string[], security: Security = 'insecure'): Promise<TestGroups> {
    const groups = new TestGroups(await TestSystem.open('groups'), security);
    for (const log of logs) await groups.createLog(log);
    return groups;
  }

  newCoordinator(node: string, store: SystemStore = this.system.store, security: Security = 'insecure') {
    const { positions } = this;
    return new GroupCoordinator(node, { store, positions, security, clock: this.system.clock, logger });
  }

  async createLog(name: string, end = 0): Promise<void> {
    this.logs.set(name, { start: 0, end });
    await this.system.result(this.system.catalog.create(name, {}));
  }

  member(wish: Partial<groupsV1.GroupMember> = {}): TestMember {
    this.#members += 1;
    // Not bound to the present coordinator.
    const server = {
      ask: (request: groupsV1.GroupMember) => this.ask(request),
      pause: (ms: number) => this.system.pass(ms),
    };
    return new TestMember(`m${this.#members}`, server, wish);
  }

  /** A coordinator that a member asks in place of the present one. */
  serverOf(coordinator: GroupCoordinator): TestServer {
    return { ask: (request) => this.ask(request, coordinator), pause: (ms) => this.system.pass(ms) };
  }

  async ask(member: groupsV1.GroupMember, coordinator = this.coordinator): Promise<groupsV1.MemberState> {
    const { members } = await this.system.result(coordinator.sync({ members: [member] }, principal));
    return members[0]!;
  }

  /** Runs a call of an administrator. */
  async result<Value>(call: (of: GroupCoordinator['administration'], principal: Principal) => Promise<Value>) {
    return await this.system.result(call(this.coordinator.administration, principal));
  }
}

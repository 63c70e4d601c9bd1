import { describe, expect, test } from 'vitest';
import {
  type Entry,
  MemoryStorage,
  memberId,
  NoSpaceError,
  type RaftGroup,
  type StateMachine,
  UnreadableError,
} from '../../src/index.js';
import { Gate, One, outcomeOf } from './one.js';
import { DriverRig, text } from './rig.js';

/** A machine whose parts a test replaces. */
function machineWith(parts: Partial<StateMachine>): StateMachine {
  return { apply: () => {}, snapshot: () => text('state'), restore: () => {}, ...parts };
}

async function applied(machine: StateMachine): Promise<One> {
  const one = await new One({ machine }).open();
  void one.group.propose(text('x'));
  await one.pass(50);
  return one;
}

describe('a requested snapshot', () => {
  test('reports that the member stopped while it was encoded', async () => {
    const gate = new Gate();
    const one = await applied(machineWith({ snapshot: () => gate.opened.then(() => text('late')) }));
    const snapshot = one.group.snapshot();
    await one.pass(10);
    await one.host.stop();
    expect(await outcomeOf(snapshot)).toMatchObject({ code: 'ERR_RAFT_STOPPED' });
  });

  test('reports that the member stopped while an apply delayed it', async () => {
    const one = await applied(machineWith({ apply: () => new Promise(() => {}) }));
    const snapshot = one.group.snapshot();
    await one.pass(10);
    void one.host.stop();
    expect(await outcomeOf(snapshot)).toMatchObject({ code: 'ERR_RAFT_STOPPED' });
  });

  test('reports the failure of the apply that delayed it', async () => {
    const gate = new Gate();
    const one = await applied(machineWith({ apply: () => gate.opened }));
    const snapshot = one.group.snapshot();
    const cause = new Error('cannot apply');
    gate.fail(cause);
    expect(await outcomeOf(snapshot)).toMatchObject({ code: 'ERR_RAFT_FAILED', cause });
  });

  test('reports an error of the machine, and the member continues', async () => {
    const gate = new Gate();
    let isBusy = false;
    const cause = new Error('cannot encode');
    const one = await applied(
      machineWith({
        apply: () => (isBusy ? gate.opened : undefined),
        snapshot: () => {
          throw cause;
        },
      }),
    );
    expect(await outcomeOf(one.group.snapshot())).toBe(cause);
    isBusy = true;
    void one.group.propose(text('y'));
    await one.pass(20);
    const snapshot = one.group.snapshot();
    gate.open();
    expect(await outcomeOf(snapshot)).toBe(cause);
    expect(one.failures).toEqual([]);
  });

  test('succeeds if it is on disk when the member stops', async () => {
    const gate = new Gate();
    const one = await applied(machineWith({}));
    const write = one.memory.write.bind(one.memory);
    one.memory.write = async (operations) => {
      await write(operations);
      await gate.opened;
    };
    const snapshot = one.group.snapshot();
    await one.pass(10);
    void one.host.stop();
    gate.open();
    expect(await outcomeOf(snapshot)).toMatchObject({ index: one.group.appliedIndex });
  });

  test('is written after the one in progress if that lacks applied entries', async () => {
    const gate = new Gate();
    const one = await applied(machineWith({ snapshot: () => gate.opened.then(() => text('state')) }));
    const first = one.group.snapshot();
    await one.pass(10);
    void one.group.propose(text('y'));
    await one.pass(50);
    const asked = one.group.appliedIndex;
    const [second, third] = [one.group.snapshot(), one.group.snapshot()];
    gate.open();
    await one.pass(50);
    expect((await first).index).toBeLessThan(asked);
    expect((await second).index).toBe(asked);
    expect((await third).id).toBe((await second).id);
  });

  test('is refused while nothing has been applied', async () => {
    const one = await new One().open({ isLed: false });
    await expect(one.group.snapshot()).rejects.toMatchObject({ code: 'ERR_RAFT_NOTHING_APPLIED' });
  });
});

test('reports failed automatic snapshots, and continues', async () => {
  const cause = new Error('cannot encode');
  const machine = machineWith({ snapshot: () => Promise.reject(cause) });
  const one = await new One({ machine, init: { snapshotEvery: 5 } }).open();
  for (let count = 0; count < 12; count++) {
    void one.group.propose(text(`${count}`));
    await one.pass(20);
  }
  expect(one.problems).toEqual([
    { group: 'g', kind: 'snapshot-failed', error: cause },
    { group: 'g', kind: 'snapshot-failed', error: cause },
  ]);
  expect(one.failures).toEqual([]);
});

test("gives up its own snapshot when the leader's overtakes it", async () => {
  const rig = await new DriverRig({ trailing: 0 }).open();
  const leader = await rig.leader();
  const at = rig.groups.findIndex((group) => group !== leader);
  const follower = rig.groups[at]!;
  for (let count = 0; count < 10; count++) void leader.propose(text(`${count}`));
  await rig.pass(300);
  const gate = new Gate();
  const machine = rig.machines[at]! as StateMachine;
  machine.snapshot = () => gate.opened.then(() => text('[]'));
  const slow = follower.snapshot();
  await rig.pass(20);
  rig.network.disconnect('abc'[at]!);
  for (let count = 10; count < 30; count++) void leader.propose(text(`${count}`));
  await rig.pass(300);
  await leader.snapshot();
  rig.network.reconnect('abc'[at]!);
  await rig.until('it is installed', () => follower.appliedIndex >= leader.status.commitIndex);
  gate.open();
  expect(await outcomeOf(slow)).toMatchObject({ code: 'ERR_RAFT_SUPERSEDED' });
  void leader.propose(text('after'));
  await rig.pass(300);
  expect(rig.machines[at]!.texts).toEqual(rig.machines[rig.groups.indexOf(leader)]!.texts);
  expect(rig.failures).toEqual([]);
  await rig.stop();
});

test('an older snapshot of the leader that repairs a hole leaves the disk intact', async () => {
  const rig = await new DriverRig({ trailing: 2, cacheBytesMax: 1 }).open();
  const leader = await rig.leader();
  const at = rig.groups.findIndex((group) => group !== leader);
  const [follower, storage] = [rig.groups[at]!, rig.storages[at]!];
  const propose = async (count: number): Promise<void> => {
    for (let each = 0; each < count; each++) void leader.propose(text(`${each}`));
    await rig.pass(300);
  };
  await propose(20);
  for (const group of rig.groups) if (group !== follower) await group.snapshot();
  await propose(20);
  const write = storage.write.bind(storage);
  storage.write = async (operations) => {
    await new Promise<void>((resolve) => rig.clock.after(40, resolve));
    await write(operations);
  };
  storage.unreadable.add(10);
  const own = follower.snapshot();
  const header = { id: 1, from: leader.self, to: follower.self, term: leader.status.term };
  follower.receive({ kind: 'fetch', ...header, first: 10, last: 10, snapshotId: '', offset: 0 });
  await rig.pass(2000);
  const { start, lastIndex, snapshot } = await storage.load();
  expect(snapshot?.index).toBe((await own).index);
  const entries = await storage.read(start.index + 1, lastIndex, 1_000_000);
  expect(entries.map((entry) => entry.index)).toEqual([start.index + 1, start.index + 2]);
  expect(rig.failures).toEqual([]);
  await rig.stop();
});

test('frequent snapshots do not restart a transfer', async () => {
  const rig = await new DriverRig({ snapshotEvery: 200, trailing: 0, snapshotChunkBytes: 1024 }).open();
  const leader = await rig.leader();
  const at = rig.groups.findIndex((group) => group !== leader);
  rig.network.disconnect('abc'[at]!);
  let proposed = 0;
  const burst = async (count: number): Promise<void> => {
    for (let each = 0; each < count; each++) void leader.propose(text(`payload number ${proposed++}`));
    await rig.pass(10);
  };
  for (let round = 0; round < 60; round++) await burst(50);
  // A round trip of 10 ms: one chunk at a time.
  const follower = rig.groups[at]!;
  const receive = follower.receive.bind(follower);
  let late: Parameters<typeof receive>[0][] = [];
  follower.receive = (message) => {
    if (message.kind === 'snapshot-chunk') late.push(message);
    else receive(message);
  };
  rig.network.reconnect('abc'[at]!);
  for (let round = 0; round < 500 && rig.machines[at]!.restores === 0; round++) {
    await burst(5);
    const due = late;
    late = [];
    for (const message of due) receive(message);
  }
  expect(rig.machines[at]!.restores).toBe(1);
  // The leader still writes snapshots.
  const before = leader.status.firstIndex;
  for (let round = 0; round < 200; round++) await burst(5);
  expect(leader.status.firstIndex).toBeGreaterThan(before);
  await rig.stop();
});

describe('a link on which a snapshot part needs more than two election timeouts', () => {
  const partMs = 650;

  /** A follower that needs a snapshot, and a leader that writes one every 50 entries. */
  async function slowly(): Promise<{
    rig: DriverRig;
    leader: RaftGroup;
    at: number;
    put: (count: number) => Promise<void>;
  }> {
    const rig = new DriverRig({ snapshotEvery: 50, trailing: 0, snapshotChunkBytes: 100 });
    const transport = rig.network.transport.bind(rig.network);
    rig.network.transport = (node) => {
      const inner = transport(node);
      return {
        listen: (receive) => inner.listen(receive),
        send: (to, lane, packet) => {
          const isPart = packet.some(({ message }) => message.kind === 'snapshot-chunk');
          if (isPart) rig.clock.after(partMs, () => inner.send(to, lane, packet));
          else inner.send(to, lane, packet);
        },
      };
    };
    await rig.open();
    const leader = await rig.leader();
    const at = rig.groups.findIndex((group) => group !== leader);
    let proposed = 0;
    const put = async (count: number): Promise<void> => {
      for (let each = 0; each < count; each++) void leader.propose(text(`v${proposed++}`));
      await rig.pass(100);
    };
    rig.network.disconnect('abc'[at]!);
    for (let round = 0; round < 20; round++) await put(20);
    rig.network.reconnect('abc'[at]!);
    return { rig, leader, at, put };
  }

  test('delays automatic snapshots until the transfer is complete', async () => {
    const { rig, leader, at, put } = await slowly();
    for (let round = 0; round < 300 && rig.machines[at]!.restores === 0; round++) await put(1);
    expect(rig.machines[at]!.restores).toBe(1);
    const before = leader.status.firstIndex;
    for (let round = 0; round < 20; round++) await put(10);
    expect(leader.status.firstIndex).toBeGreaterThan(before);
    await rig.stop();
  });

  test('keeps the log for ten snapshots at most', async () => {
    const { rig, leader, put } = await slowly();
    const before = leader.status.firstIndex;
    for (let round = 0; round < 30; round++) await put(15);
    expect(leader.status.firstIndex).toBe(before);
    for (let round = 0; round < 10; round++) await put(15);
    expect(leader.status.firstIndex).toBeGreaterThan(before);
    await rig.stop();
  });

  test('delays nothing when the receiver is gone', async () => {
    const { rig, leader, at, put } = await slowly();
    await put(1);
    await rig.pass(300);
    rig.network.disconnect('abc'[at]!);
    const before = leader.status.firstIndex;
    for (let round = 0; round < 15; round++) await put(10);
    expect(leader.status.firstIndex).toBeGreaterThan(before);
    await rig.stop();
  });
});

test('a leader without room for snapshots continues to lead', async () => {
  const rig = await new DriverRig({ snapshotEvery: 20, trailing: 5 }).open();
  const leader = await rig.leader();
  for (const storage of rig.storages) {
    const write = storage.write.bind(storage);
    storage.write = async (operations) => {
      const at = operations.findIndex((operation) => operation.kind === 'save-snapshot');
      await new Promise<void>((resolve) => rig.clock.after(15, resolve));
      await write(at < 0 ? operations : operations.slice(0, at));
      if (at >= 0) throw new NoSpaceError(at);
    };
  }
  const term = leader.status.term;
  for (let count = 0; count < 300; count++) {
    void leader.propose(text(`${count}`));
    await rig.pass(10);
  }
  await rig.pass(300);
  expect(leader.isLeader).toBe(true);
  expect(leader.status.term).toBe(term);
  for (const machine of rig.machines) expect(machine.texts).toHaveLength(300);
  await rig.stop();
});

test('a leader writes a new snapshot when it cannot read the old one', async () => {
  const rig = await new DriverRig({ snapshotEvery: 10, trailing: 0 }).open();
  const leader = await rig.leader();
  const [at, led] = [rig.groups.findIndex((group) => group !== leader), rig.groups.indexOf(leader)];
  rig.network.disconnect('abc'[at]!);
  for (let count = 0; count < 35; count++) void leader.propose(text(`${count}`));
  await rig.pass(300);
  const storage = rig.storages[led]!;
  const rotten = (await storage.load()).snapshot!.id;
  const readSnapshot = storage.readSnapshot.bind(storage);
  storage.readSnapshot = async (id, ...rest) => {
    if (id === rotten) throw new UnreadableError([]);
    return readSnapshot(id, ...rest);
  };
  rig.network.reconnect('abc'[at]!);
  await rig.until('it has everything', () => rig.machines[at]!.texts.length === 35);
  expect((await storage.load()).snapshot!.id).not.toBe(rotten);
  expect(rig.failures).toEqual([]);
  await rig.stop();
});

test('a snapshot requested from within apply contains its changes', async () => {
  let count = 0;
  const machine: StateMachine = machineWith({
    apply: (entries: readonly Entry[]) => {
      void one.group.snapshot();
      count += entries.length;
    },
    snapshot: () => Uint8Array.of(count),
  });
  const one: One = new One({ machine, storage: new MemoryStorage({ voters: [memberId('a', 'disk')], learners: [] }) });
  await one.open();
  void one.group.propose(text('x'));
  await one.pass(100);
  expect((await one.group.snapshot()).index).toBe(one.group.appliedIndex);
});

describe('a snapshot that is requested when another one ends, while a third waits', () => {
  async function threeAsked() {
    const gates: Gate[] = [];
    const encoding = { now: 0, most: 0 };
    const snapshot = async (): Promise<Uint8Array> => {
      encoding.now += 1;
      encoding.most = Math.max(encoding.most, encoding.now);
      gates.push(new Gate());
      await gates.at(-1)!.opened;
      encoding.now -= 1;
      return text('state');
    };
    const one = await applied(machineWith({ snapshot }));
    const first = one.group.snapshot();
    await one.pass(10);
    void one.group.propose(text('y'));
    await one.pass(50);
    let last: Promise<unknown> | undefined;
    void first.then(() => {
      last = one.group.snapshot();
    });
    const second = one.group.snapshot();
    gates[0]!.open();
    await one.pass(50);
    return { one, gates, encoding, second, last: last! };
  }

  test('encodes one at a time, and both contain all applied entries', async () => {
    const { one, gates, encoding, second, last } = await threeAsked();
    gates[1]!.open();
    await one.pass(50);
    expect(encoding.most).toBe(1);
    expect(await last).toEqual(await second);
    await one.host.stop();
  });

  test('reports to both callers that the member stopped', async () => {
    const { one, second, last } = await threeAsked();
    void one.host.stop();
    expect(await outcomeOf(second)).toMatchObject({ code: 'ERR_RAFT_STOPPED' });
    expect(await outcomeOf(last)).toMatchObject({ code: 'ERR_RAFT_STOPPED' });
  });
});

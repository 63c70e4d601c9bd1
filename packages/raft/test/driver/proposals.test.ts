import { describe, expect, test } from 'vitest';
import { memberId, type RaftCore } from '../../src/core/index.js';
import { type ProposalOutcome, Proposals } from '../../src/driver/proposals.js';
import { MemoryStorage, type RaftGroup, type StorageOperation } from '../../src/index.js';
import { Gate, One, outcomeOf } from './one.js';
import { DriverRig, ListMachine, text } from './rig.js';

describe('a leader that was deposed and leads again', () => {
  function rig() {
    const log = { commitIndex: 4, terms: new Map<number, number>([[4, 1]]) };
    const core = {
      get commitIndex() {
        return log.commitIndex;
      },
      termAt: (index: number) => log.terms.get(index),
      leader: null,
    } as unknown as RaftCore;
    const proposals = new Proposals(core);
    const outcomes = new Map<string, ProposalOutcome>();
    const settle = (name: string) => (outcome: ProposalOutcome) => void outcomes.set(name, outcome);
    proposals.place(
      [settle('old 5'), settle('old 6'), settle('old 7')],
      [{ kind: 'appended', first: 5, last: 7, term: 2 }],
    );
    return { log, proposals, outcomes, settle };
  }

  test('answers the caller of a committed index at once, and no other caller too early', () => {
    const { log, proposals, outcomes, settle } = rig();
    // The three entries were truncated. An entry that a leader of term 1 left at 5 is committed at
    // last, so they may still be committed after it.
    log.terms.set(5, 1);
    log.commitIndex = 5;
    proposals.settle();
    expect([...outcomes.keys()]).toEqual(['old 5']);
    proposals.place([settle('new 6')], [{ kind: 'appended', first: 6, last: 6, term: 3 }]);
    log.terms.set(6, 3);
    log.commitIndex = 6;
    proposals.settle();
    expect(outcomes.get('new 6')).toEqual({ kind: 'committed', index: 6, term: 3 });
    expect(outcomes.get('old 6')).toMatchObject({ kind: 'not-applied', reason: 'overwritten' });
  });

  test('answers all proposals of earlier terms when an entry of a later term is committed', () => {
    const { log, proposals, outcomes } = rig();
    log.terms.set(5, 3);
    log.commitIndex = 5;
    proposals.settle();
    for (const name of ['old 5', 'old 6', 'old 7']) {
      expect(outcomes.get(name)).toMatchObject({ kind: 'not-applied', reason: 'overwritten' });
    }
  });
});

test('answers the callers of a deposed leader without further proposals', async () => {
  const rig = await new DriverRig().open();
  const old = await rig.leader();
  rig.network.disconnect(old.self.slice(0, 1));
  const outcomes = Array.from({ length: 10 }, (_, at) => old.propose(text(`${at}`)));
  await rig.until('another leads', () => rig.groups.some((group) => group !== old && group.status.commitIndex > 2));
  rig.network.reconnect(old.self.slice(0, 1));
  await rig.pass(2000);
  for (const outcome of outcomes) expect(await outcomeOf(outcome)).toMatchObject({ reason: 'overwritten' });
  await rig.stop();
});

test('answers the caller when the storage throws instead of rejecting', async () => {
  let isClosed = false;
  class Closing extends MemoryStorage {
    override write(operations: readonly StorageOperation[]): Promise<void> {
      if (isClosed) throw new Error('the log is closed');
      return super.write(operations);
    }
  }
  const one = await new One({ storage: new Closing({ voters: [memberId('a', 'disk')], learners: [] }) }).open();
  isClosed = true;
  const proposed = one.group.propose(text('x'));
  const changed = one.group.changeMembers(one.group.status.configuration.index, [one.self], []);
  expect(await outcomeOf(proposed)).toMatchObject({ kind: 'unknown' });
  expect(await outcomeOf(changed)).toMatchObject({ kind: 'not-applied' });
  expect(one.failures).toHaveLength(1);
});

test('a machine can change the members from within apply, and hears when it is done', async () => {
  const told: Promise<ProposalOutcome>[] = [];
  const machine = new ListMachine();
  const apply = machine.apply.bind(machine);
  let group: RaftGroup;
  machine.apply = (entries) => {
    apply(entries);
    if (told.length > 0) return;
    told.push(group.propose(text('behind')));
    told.push(group.changeMembers(group.status.configuration.index, [one.self], [memberId('b', 'disk')]));
  };
  const one = await new One({ machine }).open();
  group = one.group;
  void group.propose(text('add b'));
  await one.pass(200);
  const outcomes = await Promise.all(told.map(outcomeOf));
  expect(outcomes).toMatchObject([{ kind: 'committed' }, { kind: 'committed' }]);
  expect(group.status.configuration.configuration.learners).toEqual([memberId('b', 'disk')]);
});

test('a member that changes members as soon as it leads hears the result', async () => {
  const told: Promise<ProposalOutcome>[] = [];
  const one: One = new One({
    components: {
      onRole: (role) => {
        if (role === 'leader') told.push(one.group.changeMembers(1, [one.self], [memberId('b', 'disk')]));
      },
    },
  });
  await one.open();
  expect(told).toHaveLength(1);
  // It has not committed an entry of its own term yet.
  expect(await outcomeOf(told[0]!)).toMatchObject({ kind: 'not-applied', reason: 'not-ready' });
});

test('after a refused proposal, no later one of the same turn is accepted', async () => {
  const gate = new Gate();
  class Slow extends MemoryStorage {
    isSlow = false;
    override async write(operations: readonly StorageOperation[]): Promise<void> {
      if (this.isSlow) await gate.opened;
      await super.write(operations);
    }
  }
  const storage = new Slow({ voters: [memberId('a', 'disk')], learners: [] });
  const one = await new One({ storage, init: { uncommittedBytesMax: 300 } }).open();
  storage.isSlow = true;
  void one.group.propose(text('first'));
  await one.pass(10);
  const outcomes = ['a', 'b', 'c'.repeat(300), 'd', 'e'].map((each) => one.group.propose(text(each)));
  await one.pass(10);
  gate.open();
  await one.pass(100);
  const kinds = (await Promise.all(outcomes)).map((outcome) => outcome.kind);
  expect(kinds).toEqual(['committed', 'committed', 'not-applied', 'not-applied', 'not-applied']);
});

describe('proposeAll', () => {
  test('returns the positions at once, after earlier proposals of the same turn', async () => {
    const one = await new One().open();
    const earlier = one.group.propose(text('earlier'));
    const placed = one.group.proposeAll(['a', 'b'].map(text));
    const { index } = (await earlier) as Extract<ProposalOutcome, { kind: 'committed' }>;
    expect(placed.map((each) => each.index)).toEqual([index + 1, index + 2]);
    const outcomes = await Promise.all(placed.map(({ outcome }) => outcome));
    expect(outcomes).toMatchObject([
      { kind: 'committed', index: index + 1 },
      { kind: 'committed', index: index + 2 },
    ]);
  });

  test('accepts the first ones that fit, and later proposals of the same turn', async () => {
    const one = await new One({ init: { uncommittedBytesMax: 300 } }).open();
    const placed = one.group.proposeAll(['a', 'b'.repeat(300), 'c'].map(text));
    expect(placed.map(({ index }) => index !== null)).toEqual([true, false, false]);
    const later = one.group.propose(text('d'));
    expect(await placed[2]!.outcome).toMatchObject({ kind: 'not-applied', reason: 'overloaded' });
    expect(await later).toMatchObject({ kind: 'committed' });
  });

  test('refuses everything on a member that does not lead, or has stopped', async () => {
    const one = await new One().open({ isLed: false });
    const [refused] = one.group.proposeAll([text('a')]);
    expect([refused!.index, await refused!.outcome]).toMatchObject([null, { reason: 'not-leader' }]);
    await one.group.stop();
    const [stopped] = one.group.proposeAll([text('a')]);
    expect([stopped!.index, await stopped!.outcome]).toMatchObject([null, { reason: 'stopped' }]);
  });
});

test('refuses a proposal that is not a Uint8Array', async () => {
  const one = await new One().open();
  for (const wrong of [undefined, null, 'text', 5, new ArrayBuffer(3)]) {
    await expect(one.group.propose(wrong as unknown as Uint8Array)).rejects.toBeInstanceOf(TypeError);
  }
  expect(await one.group.propose(text('right'))).toMatchObject({ kind: 'committed' });
  await expect(one.group.changeMembers(1, ['none' as never], [])).rejects.toBeInstanceOf(TypeError);
});

test('answers every proposal when a change under load removes the leader', async () => {
  const rig = await new DriverRig().open();
  const leader = await rig.leader();
  const others = rig.members.filter((member) => member !== leader.self);
  const outcomes: Promise<ProposalOutcome>[] = [];
  for (let count = 0; count < 400; count += 1) {
    if (count === 50) void leader.changeMembers(leader.status.configuration.index, others, []);
    outcomes.push(leader.propose(text(`p${count}`)));
    await Promise.resolve();
  }
  await rig.pass(30_000);
  const kinds = await Promise.all(outcomes.map(outcomeOf));
  expect(kinds.filter((kind) => kind === 'pending')).toEqual([]);
  expect(leader.isLeader).toBe(false);
});

test('knows the outcome of each proposal of a leader that removes itself', async () => {
  const rig = await new DriverRig().open();
  const leader = await rig.leader();
  await outcomeOf(leader.propose(text('first')));
  const others = rig.members.filter((member) => member !== leader.self);
  void leader.changeMembers(leader.status.configuration.index, others, []);
  const outcomes: Promise<ProposalOutcome>[] = [];
  while (leader.isLeader && outcomes.length < 5000) {
    outcomes.push(leader.propose(text(`p${outcomes.length}`)));
    await Promise.resolve();
  }
  await rig.pass(30_000);
  const kinds = new Set((await Promise.all(outcomes)).map(({ kind }) => kind));
  expect([...kinds]).toEqual(['committed', 'not-applied']);
});

test('keeps the order of proposals and changes that have no room together', async () => {
  const told: Promise<ProposalOutcome>[] = [];
  class Proposing extends ListMachine {
    override apply(entries: Parameters<ListMachine['apply']>[0]): void {
      super.apply(entries);
      if (!this.texts.includes('go') || told.length > 0) return;
      const change = () => void one.group.changeMembers(one.group.status.configuration.index, [one.self], []);
      told.push(one.group.propose(text('a'.repeat(150))), one.group.propose(text('b'.repeat(150))));
      change();
      told.push(one.group.propose(text('c')));
      change();
      told.push(one.group.propose(text('d')));
    }
  }
  const one = await new One({ machine: new Proposing(), init: { uncommittedBytesMax: 300 } }).open();
  await outcomeOf(one.group.propose(text('go')));
  const outcomes = await Promise.all(told.map((outcome) => outcomeOf(outcome)));
  expect(outcomes).toMatchObject([
    { kind: 'committed' },
    { reason: 'overloaded' },
    { reason: 'overloaded' },
    { reason: 'overloaded' },
  ]);
  expect(await outcomeOf(one.group.propose(text('e')))).toMatchObject({ kind: 'committed' });
});

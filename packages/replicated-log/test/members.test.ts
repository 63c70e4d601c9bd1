import { MemoryNetwork, memberId, nodeOf, RaftHost } from '@commitlog/raft';
import { RaftCore } from '@commitlog/raft/core';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, test, vi } from 'vitest';
import { ReplicatedLog } from '../src/index.js';
import { batchOf, Logs, valuesIn } from './logs.js';

test('gives a member that joins after a trim all served records, and lets it lead', async () => {
  const logs = await new Logs('added', { retention: { bytesMax: 20_000, checkMs: 500 } }).startAll();
  const log = await logs.leading();
  const producer = await logs.settled(log.openProducer({ name: 'till 4' }));
  for (let at = 0; at < 40; at += 1) {
    await logs.settled(log.append(batchOf([`${at}`.padEnd(1000, '.')], producer, at)));
  }
  await logs.pass(2000);
  const added = await logs.start(3);
  const change = async (voters: readonly string[], learners: readonly string[]): Promise<void> => {
    const { index, configuration } = log.member.status.configuration;
    const [asVoters, asLearners] = [voters, learners].map((names) =>
      names.map((node) => memberId(node, added.member.self.split('@')[1]!)),
    );
    expect(configuration.outgoing).toEqual([]);
    const outcome = await logs.settled(log.member.changeMembers(index, asVoters!, asLearners!));
    expect(outcome.kind).toBe('committed');
  };
  await change(['a', 'b', 'c'], ['d']);
  await logs.until('it has caught up', () => added.endOffset === log.endOffset);
  await logs.pass(500);
  const leads = nodeOf(log.member.self);
  await change(['d', ...['a', 'b', 'c'].filter((node) => node === leads).concat(leads === 'a' ? 'b' : 'a')], []);
  await logs.pass(500);
  expect(added.firstOffset).toBe(log.firstOffset);
  expect(added.firstOffset).toBeGreaterThan(10);
  expect(await valuesIn(added)).toEqual(await valuesIn(log));
  void log.member.transfer(added.member.self);
  await logs.until('it leads', () => added.member.isLeader);
  const again = batchOf(['39'.padEnd(1000, '.')], producer, 39);
  expect((await logs.settled(added.append(again))).baseOffset).toBe(39);
  expect((await logs.settled(added.append(batchOf(['40'], producer, 40)))).baseOffset).toBe(40);
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('appends once and reads in a group of one, even after a power cut', async () => {
  const founders = { voters: [memberId('a', '0'.repeat(32))], learners: [] };
  const logs = new Logs('alone', { founders });
  let log = await logs.start(0);
  await logs.leader();
  const producer = await logs.settled(log.openProducer());
  const { baseOffset: offset } = await logs.settled(log.append(batchOf(['tea'], producer)));
  await logs.cutPower(0);
  log = await logs.start(0);
  await logs.leader();
  expect((await logs.settled(log.append(batchOf(['tea'], producer)))).baseOffset).toBe(offset);
  expect(await valuesIn(log)).toEqual(['0 tea']);
  await logs.stop();
});

// Rebello et al., ATC 2020: after a failed sync, the next one may report success wrongly.
test('stops a member whose sync fails and rejects its waiters, while the others continue', async () => {
  const logs = await new Logs('sync').startAll();
  const at = await logs.leader();
  const log = logs.logs[at]!;
  await logs.settled(log.append(batchOf(['tea'])));
  const reader = log.records({ from: 'end', follow: true }).next();
  reader.catch(() => {});
  logs.disks[at]!.inject({ method: 'sync', path: /\.log$/, code: 'EIO' });
  const sent = log.append(batchOf(['milk']));
  sent.catch(() => {});
  await logs.until('it has failed', () => log.member.state === 'failed');
  await expect(reader).rejects.toMatchObject({ code: 'failed' });
  await expect(logs.settled(sent)).rejects.toMatchObject({ code: 'unknown' });
  await expect(log.append(batchOf(['sugar']))).rejects.toMatchObject({ code: 'failed' });
  const next = await logs.leading(at);
  await logs.settled(next.append(batchOf(['sugar'])));
  expect((await valuesIn(next)).at(-1)).toMatch(/sugar/);
  await logs.stop();
});

test('takes part in its group only after the caller has noted the new directory', async () => {
  const clock = new SimulatedClock();
  const { files } = new SimulatedDisk();
  const host = new RaftHost({}, { clock, transport: new MemoryNetwork({ clock }).transport('a') });
  const founders = { voters: [memberId('a', '0'.repeat(32))], learners: [] };
  const open = (beforeJoining: () => Promise<void>) =>
    ReplicatedLog.open(
      { id: 'log', node: 'a', dir: '/member', founders },
      { host, files, clock, random: new SeededRandom('noted'), beforeJoining },
    );
  await expect(open(() => Promise.reject(new Error('not noted')))).rejects.toThrow('not noted');
  let found: readonly string[] = [];
  const log = await open(async () => {
    found = await files.list('/member/log');
  });
  expect(found).toContain('MANIFEST');
  expect(log.member.status.configuration.configuration.voters).toEqual(founders.voters);
  await log.close();
});

test('tells how long each member has responded without a pause', async () => {
  const logs = await new Logs('steady').startAll();
  const leader = await logs.leader();
  const [restarted, other] = [(leader + 1) % 3, (leader + 2) % 3];
  const [one, two] = [restarted, other].map((at) => logs.logs[at]!.member.self);
  const steadyMsOf = (wanted: string | undefined) =>
    logs.logs[leader]!.member.status.members.find(({ member }) => member === wanted)!.steadyMs;
  await logs.pass(1000);
  await logs.cutPower(restarted);
  await logs.pass(600);
  expect(steadyMsOf(one)).toBe(0);
  await logs.start(restarted);
  await logs.pass(500);
  expect(steadyMsOf(one)).toBeGreaterThan(0);
  expect(steadyMsOf(one)).toBeLessThanOrEqual(500);
  expect(steadyMsOf(two)).toBeGreaterThan(2000);
  await logs.stop();
});

test('ends the reads of a member that fails while it is opened', async () => {
  const logs = await new Logs('fails early').startAll();
  const leader = await logs.leader();
  const [at, other] = [(leader + 1) % 3, (leader + 2) % 3];
  await logs.cutPower(at);
  const cause = new Error('a broken invariant');
  vi.spyOn(RaftHost.prototype, 'open').mockImplementationOnce(async function (this: RaftHost, ...args) {
    // A request for a vote arrives first. The member fails when it handles it.
    this.start();
    await logs.settled(logs.logs[leader]!.member.transfer(logs.logs[other]!.member.self));
    vi.spyOn(RaftCore.prototype, 'step').mockImplementationOnce(() => {
      throw cause;
    });
    return await this.open(...args);
  });
  const log = await logs.start(at).finally(() => vi.restoreAllMocks());
  expect(log.member.state).toBe('failed');
  const next = log.records({ from: 'end', follow: true })[Symbol.asyncIterator]().next();
  await expect(logs.settled(next)).rejects.toMatchObject({ code: 'failed', cause });
  await logs.stop();
});

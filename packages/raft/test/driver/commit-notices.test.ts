import { expect, test } from 'vitest';
import type { RaftGroup, RaftTransport } from '../../src/index.js';
import { DriverRig, text, turns } from './rig.js';

/** Records the packets from the node `a` to `b`, except heartbeats. */
class RecordingRig extends DriverRig {
  readonly packets: string[] = [];

  protected override transportOf(node: string): RaftTransport {
    const whole = super.transportOf(node);
    const send: RaftTransport['send'] = (to, lane, packet) => {
      const sent = packet.filter(({ message }) => message.kind !== 'heartbeat');
      const names = sent.map(({ group, message }) => `${message.kind} ${group}`).join(', ');
      if (node === 'a' && to === 'b' && sent.length > 0) this.packets.push(`${lane}: ${names}`);
      whole.send(to, lane, packet);
    };
    return { send, listen: (...listeners) => whole.listen(...listeners) };
  }

  /** Opens a group that `a` leads. */
  async lead(id: string): Promise<RaftGroup> {
    const members = await Promise.all(this.hosts.map((host, at) => this.openGroup(host, at, id)));
    for (const member of members) member.found(this.members[0]);
    await this.until('a leader', () => members[0]!.isLeader);
    await this.pass(100);
    return members[0]!;
  }
}

/** The group `x` has just committed two entries. */
async function busyNode(): Promise<{ readonly rig: RecordingRig; readonly other: RaftGroup }> {
  const rig = await new RecordingRig().open();
  const [first, other] = [await rig.lead('x'), await rig.lead('y')];
  await Promise.all([first.propose(text('1')), first.propose(text('2'))]);
  await turns();
  expect(rig.packets.splice(0).at(-1)).toBe('bulk: append x');
  return { rig, other };
}

test("sends a busy node's commit notice with the next append of any group", async () => {
  const { rig, other } = await busyNode();
  void other.propose(text('3'));
  await turns();
  // The second proposal was a lone one, so its notice does not wait.
  expect(rig.packets).toEqual(['bulk: append y, commit-notice x', 'control: commit-notice y']);
  await rig.stop();
});

test('does not send a commit notice behind a large append', async () => {
  const { rig, other } = await busyNode();
  void other.propose(new Uint8Array(100_000));
  await turns();
  expect(rig.packets.slice(0, 2)).toEqual(['control: commit-notice x', 'bulk: append y']);
  await rig.stop();
});

test('sends a commit notice after 5 ms if no append follows', async () => {
  const { rig } = await busyNode();
  rig.clock.advance(5);
  await turns();
  expect(rig.packets).toEqual(['control: commit-notice x']);
  await rig.stop();
});

// Only such timers of Node's clock keep a process alive.
test('waits for a commit notice with timers of 1 ms', async () => {
  const { rig } = await busyNode();
  for (let ms = 0; ms < 5; ms += 1) {
    expect(rig.clock.nextTimerMs()).toBeLessThanOrEqual(rig.clock.monotonicMs() + 1);
    rig.clock.advance(1);
  }
  await rig.stop();
});

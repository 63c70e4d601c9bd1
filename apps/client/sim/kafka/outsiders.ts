import { groupsV1 } from '@commitlog/api';
import { sleep } from '@commitlog/runtime';
import { type ConsumerComponents, requestTimeoutMs } from './consumer.js';

/* Users of the group that are not among its Kafka members. */

/** A tool moves or deletes a cursor without joining, and reads all cursors. */
export async function runTool({ world, servers, history }: ConsumerComponents): Promise<void> {
  const { random, plan } = world;
  const claim = { memberId: '', generation: -1 };
  const log = random.pick(plan.logs);
  const commits = [random.chance(0.3) ? { log, offset: -1, metadata: '' } : history.newCommit(log, random.chance(0.5))];
  const note = history.committing(claim, commits);
  note(await servers.call(requestTimeoutMs, ({ kafka }) => kafka.commit(plan.group, claim, commits)));
  const sentMs = world.nowMs;
  const outcome = await servers.call(requestTimeoutMs, ({ kafka }) => kafka.committed(plan.group));
  if ('answer' in outcome) history.fetched(outcome.answer, sentMs);
}

/** A member of the SDK tries to get the logs for a few seconds, and then dies or leaves. */
export async function runNative({ world, servers, history }: ConsumerComponents): Promise<void> {
  const { random, plan, clock } = world;
  const memberId = `native-${world.nowMs.toFixed().padStart(16, '0')}`;
  const member = groupsV1.GroupMember.fromPartial({ group: plan.group, memberId, logs: [...plan.logs] });
  const sync = (isLeaving: boolean) =>
    servers.call(requestTimeoutMs, (coordinator) =>
      coordinator.sync({ members: [{ ...member, isLeaving }] }, { kind: 'client', subject: 'app' }),
    );
  for (let count = 0; count < 8; count += 1) {
    const sentMs = world.nowMs;
    const outcome = await sync(false);
    const state = 'answer' in outcome ? outcome.answer.members[0] : undefined;
    if (state !== undefined && state.logs.length > 0) history.nativeHas(sentMs, state.leaseMs);
    await sleep(500, clock);
  }
  if (random.chance(0.5)) return;
  history.nativeLeaves();
  await sync(true);
}

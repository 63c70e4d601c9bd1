import { groupsV1 } from '@commitlog/api';
import { sleep } from '@commitlog/runtime';
import { type ConsumerComponents, requestTimeoutMs } from './consumer.js';
import { topic } from './plan.js';

/* Users of the group that are not among its Kafka members. */

export const toolSteps = ['advance', 'rewind', 'delete'] as const;

/** A tool moves or deletes a cursor without joining, and reads all cursors. */
export async function runTool(
  components: ConsumerComponents,
  log: string,
  step: (typeof toolSteps)[number],
): Promise<void> {
  const { world, servers, history } = components;
  const claim = { memberId: '', generation: -1 };
  const commits = [
    { log, metadata: '', offset: step === 'delete' ? -1 : history.newCommit(log, step === 'rewind').offset },
  ];
  const note = history.committing(claim, commits);
  note(await servers.call(requestTimeoutMs, ({ kafka }) => kafka.commit(world.plan.group, claim, commits)));
  await readCursors(components);
}

export async function readCursors({ world, servers, history }: ConsumerComponents): Promise<void> {
  const sentMs = world.nowMs;
  const outcome = await servers.call(requestTimeoutMs, ({ kafka }) => kafka.committed(world.plan.group));
  if ('answer' in outcome) history.fetched(outcome.answer, sentMs);
}

/** A member of the SDK tries to get the logs for a few seconds, and then dies or leaves. */
export async function runNative({ world, servers, history }: ConsumerComponents): Promise<void> {
  const { random, plan, clock } = world;
  const memberId = `native-${world.nowMs.toFixed().padStart(16, '0')}`;
  const member = groupsV1.GroupMember.fromPartial({ group: plan.group, memberId, logs: [topic] });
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

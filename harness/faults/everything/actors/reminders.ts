import type { Commitlog, CommitlogError } from '@commitlog/client';
import type { SeededRandom } from '@commitlog/simulation';
import { eventually } from '../../../cluster/waiting.js';
import type { Numbered } from '../../../load/ledger.js';
import { pause } from '../../../load/load.js';
import type { Part, World } from '../actor.js';
import { idOf, type ScheduleChange } from '../model.js';
import { pauseAndResume } from '../pauses.js';
import { judgeSchedule, lastingIds, scheduledLog } from '../schedule-rules.js';

const group = 'reminding';
const programCount = 6;
const partitionsMax = 8;
/** Changes follow each other within this time too, so that many race with a delivery. */
const dueMsMax = 1000;
/** Replaced once a second, this makes the scheduler write a snapshot and trim every 20 s. */
const ballastBytes = 50_000;

/**
 * Programs that schedule, replace and cancel records, and a cron, on a log that gets more
 * partitions. An operator pauses the group that handles the deliveries.
 */
export async function reminders(world: World, random: SeededRandom): Promise<Part> {
  const { model, operator, writers, note } = world;
  await operator.command(['log', 'create', scheduledLog, '--partitions', '2', '--content-type', 'application/json']);
  const client = await world.connect();
  const log = client.log(scheduledLog);
  await log.schedule({ key: lastingIds.cron, number: 0 }, { id: lastingIds.cron, cron: '* * * * * *' });
  const headers = { padding: '.'.repeat(ballastBytes) };
  writers.repeat(1000, () =>
    log
      .schedule({ key: lastingIds.ballast, number: 0 }, { id: lastingIds.ballast, after: '30d', headers })
      .catch((error: unknown) => model.report('stuck', `scheduling the ballast has failed: ${error}`)),
  );
  let entries = 0;
  for (let program = 0; program < programCount; program += 1) {
    const own = random.fork(`program ${program}`);
    writers.repeat(100, () => changeEntry(world, client, `reminder-${entries++}`, own));
  }
  const handled = new Set<string>();
  for (const worker of ['first', 'second']) await startWorker(world, handled, random.fork(worker));

  const finish = async (): Promise<void> => {
    const { broken, delivered } = await judgeSchedule(client, model.scheduleChanges);
    for (const { fault, rule, records } of broken) model.reportRecords(fault, `in ${scheduledLog}, ${rule}`, records);
    note(`${scheduledLog} has ${delivered} deliveries after ${model.scheduleChanges.length} changes`);
    const all = await Array.fromAsync(log.read({ consistency: 'linearizable' }), ({ value }) => idOf(value));
    await model.expect('stuck', `${group} has handled all deliveries`, () => all.every((id) => handled.has(id)));
  };
  return {
    actions: [
      { name: `more partitions of ${scheduledLog}`, everyMs: 70_000, run: () => grow(world, client) },
      { name: `pause ${group}`, everyMs: 20_000, run: (own) => pauseAndResume(world, group, own) },
    ],
    finish,
  };
}

/** Sets an entry, and may then replace or cancel it. */
async function changeEntry(
  { model, writers }: World,
  client: Commitlog<Numbered>,
  id: string,
  random: SeededRandom,
): Promise<void> {
  for (let number = 0; ; number += 1) {
    const isCancel = number > 0 && random.chance(0.5);
    const sentMs = Date.now();
    const dueMs = isCancel ? undefined : sentMs + random.below(dueMsMax);
    const change: ScheduleChange = { value: { key: id, number }, dueMs, sentMs };
    model.scheduleChanges.push(change);
    try {
      await send(client, change, random.chance(0.3));
      change.acknowledgedMs = Date.now();
    } catch (error) {
      change.isRefused = (error as CommitlogError).outcome === 'not-applied';
      return model.report('stuck', `the change ${idOf(change.value)} of a schedule has failed: ${error}`);
    }
    if (isCancel || random.chance(0.6)) return;
    await pause(random.below(dueMsMax), writers.stopped);
  }
}

function send(client: Commitlog<Numbered>, { value, dueMs }: ScheduleChange, isTransaction: boolean): Promise<unknown> {
  const { key: id } = value;
  const schedule = dueMs === undefined ? undefined : { id, at: new Date(dueMs) };
  if (isTransaction) {
    return client.transaction([{ log: scheduledLog, records: [schedule ? { value, schedule } : { cancel: id }] }]);
  }
  const log = client.log(scheduledLog);
  return schedule ? log.schedule(value, schedule) : log.cancel(id);
}

/** Its handlers take a while, so that a pause has to wait for some. */
async function startWorker(world: World, handled: Set<string>, random: SeededRandom): Promise<void> {
  const { model, readers, note } = world;
  const consumer = (await world.connect()).consumer({
    ...{ group, logs: scheduledLog, from: 'start', concurrency: { by: 'key', running: 32 } },
    on: { retry() {}, error: (error) => note(`${group} was told: ${error}`) },
  });
  const running = consumer
    .run(async ({ value }, { signal }) => {
      model.noteHandler(group, value);
      await pause(random.below(1000), readers.stopped);
      // A pause cannot wait for a worker that has lost its session.
      if (!signal.aborted) model.noteHandler(group, value);
      handled.add(idOf(value));
    })
    .catch((error: unknown) => model.report('stuck', `${group} has stopped: ${error}`));
  readers.run(async (signal) => {
    signal.addEventListener('abort', () => void consumer.close());
    await running;
  });
}

async function grow({ operator }: World, client: Commitlog<Numbered>): Promise<void> {
  const partitions = async () => (await eventually(() => client.logs.describe(scheduledLog))).partitions!;
  const count = 2 * (await partitions());
  if (count > partitionsMax) return;
  const isGrown = async (): Promise<boolean> => (await partitions()) === count;
  await operator.command(['log', 'change', scheduledLog, '--partitions', `${count}`, '--yes'], isGrown);
}

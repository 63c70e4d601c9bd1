import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { SeededRandom } from '@commitlog/simulation';
import { showProgress } from '../../../scripts/kit/output.js';
import { sum } from '../../../scripts/kit/statistics.js';
import { connectSdk, loadSdk } from '../../cluster/sdk.js';
import { within } from '../../cluster/waiting.js';
import type { Numbered } from '../../load/ledger.js';
import { Load, pause } from '../../load/load.js';
import type { Site } from '../stage.js';
import type { Action, Actor, Part, World } from './actor.js';
import { accounts } from './actors/accounts.js';
import { backups } from './actors/backups.js';
import { chain } from './actors/chain.js';
import { customers } from './actors/customers.js';
import { kafka } from './actors/kafka.js';
import { machines } from './actors/machines.js';
import { orders } from './actors/orders.js';
import { payments } from './actors/payments.js';
import { previews } from './actors/previews.js';
import { quotas } from './actors/quotas.js';
import { reminders } from './actors/reminders.js';
import { restorePoints } from './actors/restore-points.js';
import { tickets } from './actors/tickets.js';
import { workers } from './actors/workers.js';
import { type Fault, Model, patienceMs } from './model.js';
import { Operator } from './operator.js';

export interface EverythingOutcome extends Record<Fault, number> {
  readonly seed: number;
  readonly actions: number;
  /** Acknowledged in `orders`, `customers` and `payments`. */
  readonly records: number;
  /** Restore points that were restored and judged. */
  readonly checkedPoints: number;
  readonly passed: boolean;
}

/** In the order in which they start. A new feature adds one. */
const actors: Record<string, Actor> = {
  orders,
  customers,
  accounts,
  payments,
  previews,
  workers,
  chain,
  tickets,
  reminders,
  backups,
  restorePoints,
  quotas,
  kafka,
  machines,
};
const secondsDefault = 300;

/** Lets all features meet on the same logs, while `model.ts` checks what each user was promised. */
export async function runEverything(site: Site): Promise<EverythingOutcome> {
  const { seed, seconds = secondsDefault } = site.options;
  await site.cluster.untilAllVote();
  const world = await createWorld(site, 1000 * seconds);
  const { model, writers, readers } = world;
  const random = new SeededRandom(seed);
  const parts: Part[] = [];
  for (const [name, actor] of Object.entries(actors)) parts.push(await actor(world, random.fork(name)));

  let actions = 0;
  const repeat = async (action: Action, over: AbortSignal): Promise<void> => {
    const own = random.fork(`action ${action.name}`);
    // Each action runs at least once, also in a short run.
    await pause(own.below(Math.min(2 * action.everyMs, world.durationMs)), over);
    do {
      actions += 1;
      showProgress(`everything: action ${actions}, ${action.name}`);
      world.note(`action: ${action.name}`);
      await action.run(own);
      await pause(own.below(2 * action.everyMs), over);
    } while (!over.aborted);
  };
  const operations = new Load();
  for (const action of parts.flatMap((part) => part.actions ?? [])) operations.run((over) => repeat(action, over));
  await pause(world.durationMs, operations.stopped);
  await operations.stop();

  showProgress('everything: the programs catch up');
  await within(patienceMs, 'the writers', writers.stop());
  await Promise.all(parts.flatMap((part) => part.finish?.() ?? []));
  await within(patienceMs, 'the readers', readers.stop());
  site.cluster.checkRunning();
  const records = sum([model.orders, model.customers, model.payments].map(({ ledger }) => ledger.acknowledged));
  const { counts, checkedPoints } = model;
  const passed = Object.values(counts).every((count) => count === 0);
  return { seed, actions, records, checkedPoints, ...counts, passed };
}

async function createWorld({ cluster, disks, network, cleanups }: Site, durationMs: number): Promise<World> {
  const note = (line: string): void =>
    appendFileSync(join(cluster.dir, 'events.log'), `${new Date().toISOString()} ${line.trimEnd()}\n`);
  const model = new Model(note);
  const [writers, readers] = [new Load(), new Load()];
  const { json } = await loadSdk();
  cleanups.push(async () => {
    for (const load of [writers, readers]) load.abort();
  });
  const connect: World['connect'] = async () => {
    // A read waits for an open transaction within its deadline.
    const client = await connectSdk(cluster, { deadlineMs: patienceMs / 2 });
    cleanups.push(() => {
      // After an error or Ctrl-C, programs are still running, and fail when their client closes.
      model.stop();
      return within(5000, 'closing a client', client.close());
    });
    return client.withCodec(json<Numbered>());
  };
  const operator = new Operator(cluster, model, note);
  return {
    cluster,
    disks: disks!,
    network: network!,
    model,
    operator,
    durationMs,
    writers,
    readers,
    beforeFault: [],
    connect,
    note,
  };
}

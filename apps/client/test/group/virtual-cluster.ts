import { setImmediate } from 'node:timers/promises';
import { SeededRandom, Sometimes } from '@commitlog/simulation';
import { World } from '@commitlog/simulation/cluster';
import { ClientWorld } from '../../sim/client-world.js';
import { Coordinators } from '../../sim/coordinators.js';
import { History } from '../../sim/history.js';
import { Logs } from '../../sim/logs.js';
import { drawPlan } from '../../sim/plan.js';
import { SimulatedProcess } from '../../sim/process.js';
import { states } from '../../sim/states.js';
import { StoreModel } from '../../sim/store-model.js';
import { GroupConsumer } from '../../src/group/group-consumer.js';
import { GroupSyncs } from '../../src/group/membership/syncs.js';
import { ReadTurns } from '../../src/group/reading/read-turns.js';
import { checkedSettings } from '../../src/group/settings.js';
import { text, type WorkerSettings } from '../../src/index.js';

/** Real coordinators in virtual time, without faults. The first log has `id1#0`, `id1#1`, … */
export function clusterWith(logCount: number, records: number) {
  const plan = {
    ...drawPlan('1'),
    letterKillRate: 0,
    networkMsMax: 1,
    lossRate: 0,
    answerMsMax: 0,
    lagMsMax: 0,
  };
  const world = new World(plan, { random: new SeededRandom(1), drain: () => setImmediate(), trace() {} });
  const [sometimes, store] = [new Sometimes(states), new StoreModel()];
  const history = new History({ world, sometimes });
  const letters: string[] = [];
  history.buried = (logId, offset) => void letters.push(`${logId}#${offset}`);
  const logs = new Logs({ world, store, history });
  for (let at = 0; at < logCount; at += 1) {
    const log = logs.create(`in/${at}`);
    while (log.end < records) logs.write(log);
  }
  logs.create('out');
  const coordinators = new Coordinators({ world, store, sometimes, history, logs });
  store.onChange = () => coordinators.changed();
  const errors: string[] = [];
  let started = 0;
  const worker = (settings: Partial<WorkerSettings<string>> = {}) => {
    started += 1;
    const process = new SimulatedProcess(`app${started}`, world);
    const client = new ClientWorld(process, { world, history, sometimes, coordinators, logs });
    const on = { error: ({ message }: Error) => errors.push(message) };
    const shared = { world: client, syncs: new GroupSyncs(client), turns: new ReadTurns(client.clock, 64) };
    const checked = checkedSettings({ group: 'g', logs: 'in/*', on, ...settings }, text());
    return { process, client, consumer: new GroupConsumer(checked, shared) };
  };
  return { world, coordinators, logs, letters, errors, worker };
}

import type { AnyScenario } from '../stage.js';
import { addAndRemove } from './add-and-remove.js';
import { bucket } from './bucket.js';
import { compaction } from './compaction.js';
import { cutOffLeader } from './cut-off-leader.js';
import { drainUnderLoad } from './drain-under-load.js';
import { everything } from './everything.js';
import { flipByteOfSegment } from './flip-byte.js';
import { freezeDisk } from './freeze-disk.js';
import { fullDisk } from './full-disk.js';
import { fullDisks } from './full-disks.js';
import { growing } from './growing.js';
import { kafkaClients } from './kafka-clients.js';
import { killAll } from './kill-all.js';
import { killFollower } from './kill-follower.js';
import { killLeader } from './kill-leader.js';
import { longOutage } from './long-outage.js';
import { manyLogsKill } from './many-logs-kill.js';
import { oneWayPartition } from './one-way-partition.js';
import { overload } from './overload.js';
import { pauseLeader } from './pause-leader.js';
import { directPowerCut, journalPowerCut, powerCut } from './power-cut.js';
import { leaderPowerLoss, totalPowerLoss } from './power-loss.js';
import { quotas } from './quotas.js';
import { restartLeader } from './restart-leader.js';
import { rollingRestart } from './rolling-restart.js';
import { rollingUpgrade } from './rolling-upgrade.js';
import { rotateCertificates } from './rotate-certificates.js';
import { shares } from './shares.js';
import { slowDisks } from './slow-disks.js';
import { transactions } from './transactions.js';
import { wipeDisk } from './wipe-disk.js';

/**
 * All scenarios, in the order in which they run. A comment in a scenario names the system in which
 * the fault was found.
 */
export const scenarios: readonly AnyScenario[] = [
  killLeader,
  killFollower,
  killAll,
  leaderPowerLoss,
  totalPowerLoss,
  pauseLeader,
  cutOffLeader,
  restartLeader,
  rollingRestart,
  oneWayPartition,
  longOutage,
  wipeDisk,
  flipByteOfSegment,
  fullDisk,
  fullDisks,
  powerCut,
  directPowerCut,
  journalPowerCut,
  freezeDisk,
  slowDisks,
  rotateCertificates,
  addAndRemove,
  kafkaClients,
  overload,
  compaction,
  growing,
  shares,
  quotas,
  transactions,
  everything,
  bucket,
  manyLogsKill,
  drainUnderLoad,
  rollingUpgrade,
];

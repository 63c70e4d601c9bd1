import { installKafkaPrograms } from '../everything/actors/kafka.js';
import { runEverything } from '../everything/everything.js';
import type { OwnScenario } from '../stage.js';

/** All features meet on the same logs, while an operator works and nodes fail. */
export const everything: OwnScenario = {
  name: 'everything',
  needs: ['disks', 'network', 'java'],
  diskMebibytes: 384,
  // Busy logs move to their own Raft groups during the run.
  flags: ['--small-log-max-bytes', '256 KiB'],
  settings: { hasKafka: true },
  install: installKafkaPrograms,
  run: runEverything,
};

import { faultStates } from '@commitlog/simulation/cluster';

/**
 * Rare states that the simulation must reach. A set of seeds that never reaches one of them proves
 * nothing about it, and fails.
 */
export const states: readonly string[] = [
  ...faultStates,
  'a retry was answered with its first place',
  'a batch was answered by another leader than it was sent to first',
  'a batch was sent again after a gap',
  'a producer was fenced',
  'a producer was forgotten',
  'a Kafka batch came before the first of its epoch',
  'the first batch of a Kafka epoch was repeated',
  'a Kafka producer raised its epoch',
  'the sequences of a Kafka producer began again',
  'a closed log refused a batch',
  'a repeated request was recognised',
  'a condition was refused',
  'a condition held',
  'the outcome of a batch was unknown',
  'a batch was given up when leadership changed',
  'a trim alone made room on full disks',
  'a reader met damage',
  'a scrub met damage',
  'the log was trimmed',
  'the group was trimmed, and a log that shares it was not',
  'the log had no work, and slept',
  'a reader was overtaken by retention',
  'a linearizable read was served by a follower',
  'an offset beyond a follower was served there',
];

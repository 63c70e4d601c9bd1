/**
 * Rare states that the simulation must reach. A set of seeds that never reaches one of them proves
 * nothing about it, and fails.
 */
export const states: readonly string[] = [
  'a process was killed',
  'a process was paused',
  'a process was stopped and started',
  'a handler failed',
  'a handler blocked its process',
  'a handler ended its process',
  'a handler timed out',
  'a reset skipped a reported handler',
  'a record ran alone',
  'deaths made a dead letter',
  'a machine was lost',
  'a blocked process kept its logs',
  'a process behind a forwarding node was replaced',
  'a record became a dead letter',
  'a record was processed twice',
  'a request arrived late',
  'a replaced member reported a cursor',
  'a log got another owner',
  'an owner completed the results of another',
  'a group was reset',
  'the coordinator was replaced',
  'cursors were stored together',
  'a former coordinator answered',
  'a log was created',
  'a log was deleted',
  'a log was created again under its old name',
  'records were skipped',
];

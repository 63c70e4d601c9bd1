import type { GroupCoordinator, GroupCoordinatorComponents } from '@commitlog/groups';

type Calls = GroupCoordinator['transactions'];
export type Support = NonNullable<GroupCoordinatorComponents['transactions']>;
export type Marker = Parameters<Support['markers']['mark']>[1];
export type ProducerClaim = Parameters<Calls['end']>[0];
export type Decision = Parameters<Calls['end']>[1];

export const transactionTimeoutMs = 8000;
/** The ids of the producers. Each has a group with the same name. */
export const ids: readonly string[] = ['app0', 'app1', 'app2'];
/** The logs in which each transaction with offsets moves its group's cursors. */
export const inputs: readonly string[] = ['log0', 'log1'];
export const outputs: readonly string[] = ['out0', 'out1', 'out2'];

/** Rare states that the simulation must reach. */
export const transactionStates: readonly string[] = [
  'a transactional producer was fenced',
  'a transactional producer continued with a new epoch',
  'a transactional id was forgotten',
  'a transaction was committed although its producer never learned that',
  'a late marker was ignored',
  'a cursor was pending',
  'a call waited too long for markers',
  'an operator aborted a transaction',
  'a transaction was open when its producer and coordinator stopped',
];

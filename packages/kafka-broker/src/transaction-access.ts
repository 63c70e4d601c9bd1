import { ApiError, isAnyGroupName } from '@commitlog/api';
import { groupRuleName, subjectOf } from '@commitlog/auth/server';
import { type ProducerClaim, transactionLimits } from '@commitlog/groups';
import { KafkaError } from '@commitlog/kafka';
import type { KafkaClient } from './client.js';

/** The fields with which a request names its sender. */
export interface TransactionalRequest {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

/**
 * A transactional id has the permissions of a group with its name, so one rule covers the group
 * and the producers of an application. Audits a denial.
 *
 * @throws KafkaError
 */
export function requireTransactionalId(
  id: string,
  need: 'join' | 'describe',
  { session, caller }: Pick<KafkaClient, 'session' | 'caller'>,
): void {
  if (!isAnyGroupName(id)) {
    const message = `expected a transactional id of 1 to ${transactionLimits.idBytes} bytes without control characters, found ${JSON.stringify(id.slice(0, 64))}: change transactional.id`;
    throw new KafkaError('INVALID_REQUEST', message);
  }
  try {
    session.permissions.requireGroup(need, id);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const message = `"${subjectOf(caller.principal)}" may not use the transactional id "${id}": it needs join for "${groupRuleName(id)}" in the policy, and --group in a token`;
    throw new KafkaError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED', message);
  }
}

/** The subject is part of the claim, so a client cannot use another one's producer id. */
export function claimOf(request: TransactionalRequest, { caller }: Pick<KafkaClient, 'caller'>): ProducerClaim {
  const { transactionalId: id, producerId, producerEpoch: epoch } = request;
  return { id, producerId, epoch, subject: subjectOf(caller.principal) };
}

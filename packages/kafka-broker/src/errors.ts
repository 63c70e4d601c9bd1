import { ApiError, type ApiErrorCode } from '@commitlog/api';
import { KafkaError, type KafkaErrorCode } from '@commitlog/kafka';
import { records } from '@commitlog/record';

const codes: Readonly<Partial<Record<ApiErrorCode, KafkaErrorCode>>> = {
  INVALID_REQUEST: 'INVALID_REQUEST',
  INVALID_LOG_NAME: 'INVALID_TOPIC_EXCEPTION',
  INVALID_BATCH: 'INVALID_RECORD',
  PERMISSION_DENIED: 'TOPIC_AUTHORIZATION_FAILED',
  LOG_NOT_FOUND: 'UNKNOWN_TOPIC_OR_PARTITION',
  LOG_EXISTS: 'TOPIC_ALREADY_EXISTS',
  OFFSET_OUT_OF_RANGE: 'OFFSET_OUT_OF_RANGE',
  NOT_LEADER: 'NOT_LEADER_OR_FOLLOWER',
  NO_LEADER: 'NOT_LEADER_OR_FOLLOWER',
  OVERLOADED: 'NOT_ENOUGH_REPLICAS',
  NO_SPACE: 'KAFKA_STORAGE_ERROR',
  MESSAGE_TOO_LARGE: 'MESSAGE_TOO_LARGE',
  LOG_CLOSED: 'POLICY_VIOLATION',
  RESOURCE_EXHAUSTED: 'POLICY_VIOLATION',
  FAILED_PRECONDITION: 'POLICY_VIOLATION',
  PRODUCER_FENCED: 'INVALID_PRODUCER_EPOCH',
  SEQUENCE_GAP: 'OUT_OF_ORDER_SEQUENCE_NUMBER',
  // OUT_OF_ORDER_SEQUENCE_NUMBER would end the producer of librdkafka.
  UNKNOWN_PRODUCER: 'UNKNOWN_PRODUCER_ID',
  // The batch may be in the log. After any other code, clients would send it under a new number.
  SEQUENCE_FORGOTTEN: 'UNKNOWN_SERVER_ERROR',
};

/**
 * Converts an error of the broker to the one that a Kafka client gets. Errors without a code of
 * their own become `REQUEST_TIMED_OUT`: it tells clients that the request may have taken effect.
 *
 * @throws the error itself if it is a defect
 */
export function kafkaErrorOf(error: unknown): KafkaError {
  if (error instanceof KafkaError) return error;
  if (!(error instanceof ApiError)) throw error;
  // A log refuses some records: without a key, or of another content type.
  if (error.code === 'INVALID_REQUEST' && error.metadata.field === 'batch') {
    return new KafkaError('INVALID_RECORD', error.message);
  }
  if (error.metadata.field === 'compaction') return new KafkaError('INVALID_CONFIG', error.message);
  if (error.metadata.field === 'partitions') return new KafkaError('INVALID_PARTITIONS', error.message);
  return new KafkaError(codes[error.code] ?? 'REQUEST_TIMED_OUT', error.message);
}

/**
 * As {@link kafkaErrorOf}, for reads. Not all clients repeat a read after a timeout, but all look
 * for another broker after `NOT_LEADER_OR_FOLLOWER`.
 */
export function readErrorOf(error: unknown): KafkaError {
  const { code, message } = kafkaErrorOf(error);
  const isPassing = code === 'REQUEST_TIMED_OUT' || code === 'NOT_ENOUGH_REPLICAS';
  return new KafkaError(isPassing ? 'NOT_LEADER_OR_FOLLOWER' : code, message);
}

/**
 * As {@link kafkaErrorOf}, for appends. kafkajs repeats all batches of a request after a retriable
 * code, so an error that only an operator can end must not have one.
 */
export function appendErrorOf(error: unknown): KafkaError {
  const isLasting = error instanceof ApiError && error.metadata.problem === 'deleted-partition';
  return isLasting ? new KafkaError('POLICY_VIOLATION', error.message) : kafkaErrorOf(error);
}

/** A small compressed batch can have millions of records. This is librdkafka's default limit. */
const recordErrorsMax = 10_000;

/** The records for whose missing key a compacted topic has refused a batch (KIP-467). */
export function recordErrorsOf(error: unknown, batch: Buffer): { readonly batchIndex: number }[] {
  if (!(error instanceof ApiError && error.metadata.problem === 'no-key')) return [];
  const errors: { readonly batchIndex: number }[] = [];
  let batchIndex = 0;
  for (const { key } of records(batch)) {
    if (key === undefined && errors.push({ batchIndex }) === recordErrorsMax) break;
    batchIndex += 1;
  }
  return errors;
}

/** A denial concerns one topic. Other errors of a lookup stay ApiErrors, and end the request. */
export function throwDenial(error: unknown): never {
  throw error instanceof ApiError && error.code === 'PERMISSION_DENIED' ? kafkaErrorOf(error) : error;
}

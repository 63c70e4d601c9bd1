import { systemV1 } from '@commitlog/api/peer';
import type {
  Condition,
  KeyValue,
  Operation,
  OperationResult,
  RequestId,
  Transaction,
  TransactionResult,
} from '@commitlog/kv';

const { OperationKind } = systemV1;

type TransactRequest = Omit<systemV1.TransactRequest, 'handshake'>;

const kindOf: { readonly [Kind in Operation['kind']]: systemV1.OperationKind } = {
  get: OperationKind.GET,
  put: OperationKind.PUT,
  delete: OperationKind.DELETE,
  'delete-prefix': OperationKind.DELETE_PREFIX,
};

export function encodeTransaction(
  { if: conditions = [], do: operations = [], else: alternatives = [] }: Transaction,
  { session, sequence, firstOpen }: Required<RequestId>,
): TransactRequest {
  return {
    ...{ session, sequence, firstOpen },
    conditions: conditions.map(encodeCondition),
    operations: operations.map(encodeOperation),
    alternatives: alternatives.map(encodeOperation),
  };
}

/** @throws TypeError if it contains something that this release does not know */
export function decodeTransaction({ session, sequence, firstOpen, ...parts }: TransactRequest): {
  readonly transaction: Transaction;
  readonly request: Required<RequestId>;
} {
  const transaction = {
    if: parts.conditions.map(decodeCondition),
    do: parts.operations.map(decodeOperation),
    else: parts.alternatives.map(decodeOperation),
  };
  return { transaction, request: { session, sequence, firstOpen } };
}

export function encodeResult({ succeeded, revision, results }: TransactionResult): systemV1.Result {
  const encoded = results.map((result) =>
    'found' in result ? { found: result.found } : { changed: result.changed, found: undefined },
  );
  return { succeeded, revision, results: encoded };
}

export function decodeResult({ succeeded, revision, results }: systemV1.Result): TransactionResult {
  const decoded = results.map(
    ({ changed, found }): OperationResult =>
      changed === undefined ? { found: found && decodeKeyValue(found) } : { changed },
  );
  return { succeeded, revision, results: decoded };
}

function encodeCondition(condition: Condition): systemV1.Condition {
  const { key } = condition;
  return 'modRevision' in condition
    ? { key, expected: { $case: 'modRevision', value: condition.modRevision } }
    : { key, expected: { $case: 'value', value: condition.value } };
}

function decodeCondition({ key, expected }: systemV1.Condition): Condition {
  if (expected === undefined) throw new TypeError('expected a condition that this release knows');
  return expected.$case === 'modRevision' ? { key, modRevision: expected.value } : { key, value: expected.value };
}

function encodeOperation(operation: Operation): systemV1.Operation {
  const kind = kindOf[operation.kind];
  const value = operation.kind === 'put' ? operation.value : new Uint8Array();
  const lease = operation.kind === 'put' ? operation.lease : undefined;
  return { kind, key: operation.kind === 'delete-prefix' ? operation.prefix : operation.key, value, lease };
}

function decodeOperation({ kind, key, value, lease }: systemV1.Operation): Operation {
  switch (kind) {
    case OperationKind.GET:
      return { kind: 'get', key };
    case OperationKind.PUT:
      return { kind: 'put', key, value, ...(lease !== undefined && { lease }) };
    case OperationKind.DELETE:
      return { kind: 'delete', key };
    case OperationKind.DELETE_PREFIX:
      return { kind: 'delete-prefix', prefix: key };
    default:
      throw new TypeError(`expected an operation that this release knows, got ${kind}`);
  }
}

export function decodeKeyValue({ lease, ...entry }: systemV1.KeyValue): KeyValue {
  return { ...entry, ...(lease !== undefined && { lease }) };
}

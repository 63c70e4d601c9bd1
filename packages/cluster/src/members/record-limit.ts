import { ApiError } from '@commitlog/api';
import { batchBytesMaxDefault, recordBytesMaxLargest } from '@commitlog/record';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import { decodeClusterState, encodeClusterState } from './cluster-state.js';

/**
 * Changes the largest record that the cluster accepts. Only the leader can.
 *
 * @param recordBytesMax the largest value of a record, in bytes
 * @throws ApiError `INVALID_REQUEST` for a limit out of range; `FAILED_PRECONDITION` while a node
 * may be unable to store larger records; ReplicatedLogError as `changeMetadata` does
 */
export async function setRecordLimit(
  log: Pick<ReplicatedLog, 'changeMetadata'>,
  recordBytesMax: number,
): Promise<void> {
  const [min, max] = [batchBytesMaxDefault, recordBytesMaxLargest];
  if (recordBytesMax < min || recordBytesMax > max) {
    const message = `expected a limit from ${min} bytes (1 MiB) to ${max} bytes (8 MiB), got ${recordBytesMax}`;
    throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'record_bytes_max' } });
  }
  await log.changeMetadata((current) => {
    const state = decodeClusterState(current);
    if (state === undefined) throw new ApiError('NO_LEADER', 'the cluster is being founded: try again');
    return encodeClusterState({ ...state, recordBytesMax });
  });
}

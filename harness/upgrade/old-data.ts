import type { S3Server } from '@commitlog/bucket/test-server';
import { AgedCarrier } from './aged-carrier.js';
import { BackupsWithoutCut } from './backup-cuts.js';
import { BucketData } from './bucket-data.js';
import { CompactedLog } from './compacted-log.js';
import { GrownLog } from './grown-log.js';
import { KafkaTopics } from './kafka-topics.js';
import { NamedLogs } from './named-logs.js';
import { NumericConcurrency } from './numeric-concurrency.js';
import { backUp } from './old-backup.js';
import { PartitionedLog } from './partitioned-log.js';
import { PlacedKeys } from './placed-keys.js';
import { Quotas } from './quotas.js';
import { since } from './release.js';
import { RestorePoints } from './restore-points.js';
import { SharedKeys } from './shared-keys.js';
import type { StoredData, Writer } from './stored-data.js';
import { Transactions } from './transactions.js';
import { TransformGroup } from './transform-group.js';
import { WorkerProgress } from './worker-progress.js';

/**
 * Has an old release write each kind of data that it supports besides `default`, and back it up.
 *
 * @param server stores the archive and a second backup
 * @returns the data in the order in which it must be finished
 */
export async function writeOldData(writer: Writer, server: S3Server | undefined): Promise<StoredData[]> {
  const { protocol } = writer;
  const data: StoredData[] = [];
  if (protocol >= since.namedLogs) {
    data.push(await NamedLogs.write(writer), await PartitionedLog.write(writer), await TransformGroup.write(writer));
  }
  if (protocol >= since.compaction) {
    data.push(await CompactedLog.write(writer), await PlacedKeys.write(writer), await KafkaTopics.write(writer));
  }
  if (protocol >= since.growth) data.push(await AgedCarrier.write(writer), await GrownLog.write(writer));
  if (protocol >= since.groupProgress) data.push(await WorkerProgress.write(writer, 'jobs'));
  let transactions: Transactions | undefined;
  if (protocol >= since.transactions) {
    transactions = await Transactions.write(writer, 'transfers');
    // They end before any backup continues, because a backup waits for open ones.
    data.push(transactions, await SharedKeys.write(writer, 'shares'));
    data.push(await Quotas.write(writer), await RestorePoints.write(writer));
  }
  if (NumericConcurrency.concerns(protocol)) data.push(await NumericConcurrency.write(writer, 'numeric'));
  if (BackupsWithoutCut.concerns(protocol)) data.push(await BackupsWithoutCut.write(writer, server));
  if (server !== undefined) data.push(await BucketData.write(writer, server));
  if (protocol >= since.backups) await backUp(writer);
  await transactions?.open(writer.client);
  return data;
}

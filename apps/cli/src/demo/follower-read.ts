import { Buffer } from 'node:buffer';
import { ApiChannel, ClientTls, logV1, pemFiles } from '@commitlog/api';
import { batchBytesMaxLargest, batches, records } from '@commitlog/record';
import { bufferOf } from '@commitlog/runtime';
import type { Connection } from '../connection.js';

/**
 * Reads the records that a log has now, from one given server. The SDK would choose a server
 * itself.
 *
 * @returns the values of the records, concatenated
 */
export async function readFrom(address: string, tls: NonNullable<Connection['tls']>): Promise<Buffer> {
  const credentials = await ClientTls.open(pemFiles(tls), { reloadMs: 0 });
  const channel = new ApiChannel({ target: address }, { credentials });
  try {
    const values: Buffer[] = [];
    const responses = channel.client(logV1.LogDefinition).read({
      log: '',
      from: { $case: 'start', value: true },
      follow: false,
      responseBytesMax: 0,
      consistency: logV1.Consistency.LINEARIZABLE,
    });
    for await (const { batches: bytes } of responses) {
      const buffer = bufferOf(bytes);
      for (const batch of batches(buffer, { batchBytesMax: batchBytesMaxLargest })) {
        for (const { value } of records(batch)) values.push(value);
      }
    }
    return Buffer.concat(values);
  } finally {
    channel.close();
    credentials.close();
  }
}

import { checkAccess, ObjectReader, ObjectWriter, uploadObject, withRetries } from '@commitlog/bucket';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { batches, encodeBatch, records, stampBatch } from '@commitlog/record';
import { nodeClock as clock, nodeRandom as random } from '@commitlog/runtime/node';

const bucket = withRetries(new SimulatedBucket({}, { clock, random }), {}, { clock, random });
await checkAccess(bucket, { access: 'write' }, { clock, random });

const writer = new ObjectWriter();
for (const [offset, order] of ['tea', 'milk', 'bread'].entries()) {
  const batch = encodeBatch([{ value: Buffer.from(order) }]);
  stampBatch(batch, { index: offset + 1, term: 1, baseOffset: offset, appendTime: clock.wallMs() });
  writer.add(batch);
}
const object = await uploadObject(bucket, 'orders/1', writer.finish());

const reader = await ObjectReader.open(bucket, object);
for (const batch of batches(await reader.read({ from: 1 }))) {
  for (const { offset, value } of records(batch)) console.log(offset, `${value}`);
}

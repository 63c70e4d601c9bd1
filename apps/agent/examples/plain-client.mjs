// A client without the SDK, as docs/writing-a-client.md describes it: appends numbered records
// exactly once, also while the leader changes. Usage: node plain-client.mjs SERVER[,SERVER…] COUNT
// [CA CERT KEY]
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { crc32 } from 'node:zlib';
import grpc from '@grpc/grpc-js';
import protoLoader from '@grpc/proto-loader';

const protos = protoLoader.loadSync(['log/v1/log.proto', 'google/rpc/error_details.proto'], {
  includeDirs: [fileURLToPath(new URL('../../../packages/api/proto', import.meta.url))],
  longs: Number,
  defaults: true,
});
const { Log } = grpc.loadPackageDefinition(protos).log.v1;
const [servers, count, ...tls] = process.argv.slice(2);
const credentials =
  tls.length > 0
    ? grpc.credentials.createSsl(...[0, 2, 1].map((at) => readFileSync(tls[at])))
    : grpc.credentials.createInsecure();
// Certificates of nodes have this name. Without it, grpc-js expects the host of the address.
const options = { 'grpc.ssl_target_name_override': 'commitlog' };

const call = (client, method, request) =>
  new Promise((resolve, reject) => {
    const deadline = Date.now() + 2000;
    client[method](request, { deadline }, (error, response) => (error ? reject(error) : resolve(response)));
  });

/** Step 1: returns a client of the leader, by the response with the highest term. */
async function findLeader() {
  for (;;) {
    const answers = servers.split(',').map(async (address) => {
      const client = new Log(address, credentials, options);
      return await call(client, 'GetServers', {}).finally(() => client.close());
    });
    const settled = await Promise.allSettled(answers);
    const found = settled.flatMap(({ value }) => value ?? []);
    if (found.length === 0) console.error(settled[0].reason.message);
    const [newest] = found.sort((a, b) => b.term - a.term);
    const leader = newest?.servers?.find(({ isLeader }) => isLeader);
    if (leader) return new Log(leader.rpcAddr, credentials, options);
    await sleep(100);
  }
}

const varint = (number) => {
  const bytes = [];
  let rest = BigInt.asUintN(64, (BigInt(number) << 1n) ^ (BigInt(number) >> 63n));
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
};

/** Step 4: a batch of one record without key and headers. */
function encodeBatch(value, { producerId, epoch }, sequence) {
  const baseTime = Buffer.alloc(8);
  baseTime.writeBigInt64LE(BigInt(Date.now()));
  const record = Buffer.concat([varint(0), varint(-1), varint(value.length), value, varint(0)]);
  const body = Buffer.concat([baseTime, varint(record.length), record]);
  const header = Buffer.alloc(64);
  header.writeUInt32LE(64 + body.length, 4);
  header.writeUInt32LE(1, 32); // records
  header.writeUInt8(1, 36); // type: data
  header.writeUInt16LE(epoch, 38);
  header.writeBigUInt64LE(BigInt(producerId), 40);
  header.writeUInt32LE(sequence, 48);
  header.writeUInt32LE(crc32(body), 52);
  header.writeUInt32LE(crc32(header.subarray(4)), 0);
  return Buffer.concat([header, body]);
}

/** Steps 5 and 6: sends batches in order on one stream, until it ends or a batch is refused. */
function send(leader, unanswered) {
  return new Promise((resolve, reject) => {
    const stream = leader.Append();
    const end = () => {
      clearTimeout(timer);
      stream.removeAllListeners('data').cancel(); // Late responses must not count.
      resolve();
    };
    const timer = setTimeout(end, 5000);
    stream.on('error', end).on('end', end);
    stream.on('data', ({ appended, error }) => {
      if (error) {
        const info = error.details.find(({ type_url: url }) => url.endsWith('ErrorInfo'));
        const { reason } = protos['google.rpc.ErrorInfo'].deserialize(info.value);
        const isPassing = [grpc.status.UNAVAILABLE, grpc.status.UNKNOWN].includes(error.code);
        if (!isPassing && !['SEQUENCE_GAP', 'OVERLOADED', 'NO_SPACE'].includes(reason)) {
          reject(new Error(`${reason}: ${error.message}`));
        }
        end();
        return;
      }
      unanswered.shift();
      console.log(appended.baseOffset);
      timer.refresh();
      if (unanswered.length === 0) end();
    });
    for (const batch of unanswered) stream.write({ batch });
  });
}

let leader = await findLeader();
let producer;
while (!producer) {
  producer = await call(leader, 'OpenProducer', {}).catch(() => sleep(100));
  if (!producer) leader = await findLeader();
}
for (let next = 0; next < Number(count);) {
  const unanswered = [];
  for (; unanswered.length < 8 && next < Number(count); next += 1)
    unanswered.push(encodeBatch(Buffer.from(`record ${next}`), producer, next));
  while (unanswered.length > 0) {
    await send(leader, unanswered);
    if (unanswered.length === 0) break;
    leader.close();
    await sleep(100);
    leader = await findLeader();
  }
}
leader.close();

/** Reads whole logs with the SDK, and prints the time and size of the last one as JSON. */
import { loadSdk } from '../../cluster/sdk.js';

const [settings, ...logs] = process.argv.slice(2);
const client = await (await loadSdk()).connect(JSON.parse(settings!));
let result = {};
for (const log of logs) {
  const beganMs = performance.now();
  let bytes = 0;
  for await (const { records } of client.log(log).read({ from: 'start', consistency: 'linearizable' }).batches()) {
    for (const { value } of records) bytes += value.length;
  }
  result = { seconds: (performance.now() - beganMs) / 1000, bytes };
}
await client.close();
console.log(JSON.stringify(result));

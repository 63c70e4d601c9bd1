import { expect, it, onTestFinished } from 'vitest';
import { typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode();
const outOf = async (line: string): Promise<string> => (await typed(line.split(' '), node)).out;

it('`log info` counts no segments of a small log, and `log list` names the retention', async () => {
  const { client } = await node.emptied();
  await client.logs.create('orders', { retention: { maxBytes: 8 * 2 ** 20 } });
  await client.log('orders').append('a'.repeat(4096));
  const info = await outOf('log info orders');
  expect(info).toMatch(/^ {2}on disk +\d+\.\d KiB$/m);
  expect(info).toMatch(/^ {2}records +1, offset 0$/m);
  expect(await outOf('log list orders')).toMatch(/ size +retention +created\n.* KiB +kept up to 8 MiB /);
});

it('`group describe` lists the workers with their logs', async () => {
  const { client } = await node.emptied();
  await client.logs.create('jobs');
  const consumer = client.consumer({ group: 'billing', logs: ['jobs'] });
  const running = consumer.run(() => {});
  onTestFinished(async () => {
    await consumer.close();
    await running;
  });
  await expect
    .poll(() => outOf('group describe billing'), { timeout: 30_000 })
    .toMatch(/^ {2}worker +host +subject +logs +subscribed to\n.* 1 {2}jobs$/m);
});

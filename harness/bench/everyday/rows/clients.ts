/** The case `12x64` of `pnpm bench pipeline`, with its clients and their checks. */
import type { Client } from '../../comparison/system.js';
import type { Delivery } from '../../pipeline/report.js';
import { systemOf } from '../../pipeline/systems.js';
import { type Context, type Measure, on, type Row, type SystemOf } from '../row.js';

type Pipeline = SystemOf<Client<Delivery>>;

/** The systems `baseline…` of that benchmark run any checkout. */
const bySdk: Pipeline = (checkout) => ({ ...systemOf('baseline', checkout), title: 'Commitlog' });
const byJava: Pipeline = (checkout) => ({ ...systemOf('baselineByKafka', checkout), title: 'Commitlog' });
const kafka: Pipeline = () => ({ ...systemOf('kafka', undefined), title: 'Kafka, Java' });
const shared = { target: { speed: 1, of: 'baseline' }, warmUpFactor: 10, peer: on(kafka, awaitEach) } as const;

/** The clients stop between slices, and only the records that arrive within one count. */
const sliceMsMin = 1000;

export const clientRows: readonly Row[] = [
  {
    name: 'clients/sdk',
    title: 'records of 64 clients of the SDK that each await one, on three nodes with TLS',
    commitlog: on(bySdk, awaitEach),
    ...shared,
  },
  {
    name: 'clients/java',
    title: 'records of 64 clients in Java that each await one, on three nodes with TLS',
    commitlog: on(byJava, awaitEach),
    ...shared,
  },
];

async function awaitEach(client: Client<Delivery>, { scaled, once }: Context): Promise<Measure> {
  const [partitions, clients, fullSpeed] = [12, scaled(64), '0'];
  await once('log', () => client.open!(`${partitions} ${clients}`));
  return {
    unit: '/s',
    async slice(ms) {
      const { recordsPerSecond } = await client.load(fullSpeed, Math.max(ms, sliceMsMin));
      await client.drain!();
      return recordsPerSecond;
    },
  };
}

import { expect, it } from 'vitest';
import { audit } from '../../faults/everything/programs.js';

it.each([
  { transaction: 'checkpoints', wasMissing: true, reports: 0 },
  { transaction: 'checkpoints', wasMissing: false, reports: 1 },
  { transaction: 'sdk-1', wasMissing: true, reports: 1 },
])('a read may time out only behind Java, while its other log is missing: %j', async (given) => {
  const errors: string[] = [];
  const model = {
    customers: { absence: { wasSince: () => given.wasMissing } },
    reportError: (what: string) => errors.push(what),
  };
  const read = () => {
    throw new Error(`the open transaction "${given.transaction}" holds back the records`);
  };
  const log = { name: 'orders', ledger: { records: () => [] } };
  await audit({ model } as never, { log: () => ({ read }) } as never, log as never);
  expect(errors).toHaveLength(given.reports);
});
